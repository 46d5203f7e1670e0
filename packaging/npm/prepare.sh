#!/bin/sh
# Puts the release archive into the npm package. npm runs this script for 'npm pack' and 'npm install git+…'.
set -eu

# npm and pnpm also run it when somebody installs the dependencies of a clone, and npm does that before it packs one.
[ -n "${npm_package_resolved-}" ] && [ -z "${_PACOTE_NO_PREPARE_-}" ] || exit 0
cd "$(dirname "$0")/../.."

# With --global, npm has just linked the package's future directory to this clone, and would empty the clone while it packs it.
installed=${npm_config_global_prefix-}/lib/node_modules/k8sd
if [ -L "$installed" ] && [ "$(readlink -f "$installed")" = "$(pwd -P)" ]; then
  rm "$installed"
  mkdir "$installed"
fi

# The commands below would take these settings of 'npm install --global' for their own, and run this script again.
unset npm_package_resolved npm_config_global npm_config_location npm_config_prefix npm_config_local_prefix \
  npm_config_global_prefix npm_config_dry_run npm_config_ignore_scripts npm_config_omit npm_config_include npm_config_force
# Lets pnpm replace the dependencies that npm has installed.
export CI=true
rm -rf dist/npm
sh scripts/run.sh packaging/archive/package.ts --out dist/npm >&2
