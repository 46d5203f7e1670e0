#!/bin/sh
# Runs a TypeScript program with the repository's own Node.js: sh scripts/run.sh FILE [ARG…]
# Installs the dependencies first when the lockfile has changed, so that a new clone needs no other preparation.
set -eu
cd "$(dirname "$0")/.."

stamp=node_modules/.installed-lockfile
if ! cmp -s pnpm-lock.yaml "$stamp"; then
  command -v npx >/dev/null || { echo "cannot install: npx is missing; install Node.js 18 or newer with npm" >&2; exit 1; }
  echo "Installing dependencies" >&2
  npx -y pnpm@12.21.0 install --frozen-lockfile --reporter=append-only >&2
  cp pnpm-lock.yaml "$stamp"
fi
# Contains system tools, and is missing in the PATH of some root shells.
PATH=$PATH:/usr/sbin:/sbin
export PATH
# Downloads of a build may pass a proxy that inspects TLS.
exec node_modules/.bin/node --use-system-ca --disable-warning=ExperimentalWarning -C source "$@"
