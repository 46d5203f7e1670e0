#!/bin/sh
# Adds cert-manager's packages to a copy of this directory. Its commands are modules that the module proxy does not serve, so the
# image for tests starts the packages from commands of its own.
set -eu
module=github.com/cert-manager/cert-manager@v1.21.3
checksum=h1:s5xNJPfWSiBWLAxMmXw8runfcXMVVWM4kcMpZ1OODbY=

case $(cd / && GOFLAGS=-mod=mod go mod download -json "$module") in
  *"\"Sum\": \"$checksum\""*) ;;
  *) echo "cannot use $module: its checksum is not $checksum" >&2; exit 1 ;;
esac
cp -r "$(go env GOMODCACHE)/$module" src
chmod -R u+w src

# The clients of the DNS providers are most of what would be compiled.
sed -i -e '/"github.com\/cert-manager\/cert-manager\/pkg\/issuer\/acme\/dns"$/d' \
  -e 's/dns.NewSolver(ctx)/http.NewSolver(ctx)/' src/pkg/controller/acmechallenges/controller.go

for command in controller acmesolver; do
  mkdir "$command"
  mv "$command.go" "$command/"
done
