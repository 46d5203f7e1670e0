#!/bin/sh
# Adds Traefik's sources to a copy of this directory. Traefik's own go.mod asks for newer versions of many modules, and for some that
# the module proxy does not serve; the image for tests does without them.
set -eu
cache=$(go env GOMODCACHE)

# fetch MODULE VERSION CHECKSUM FOLDER
fetch() {
  printed=$(cd / && GOFLAGS=-mod=mod go mod download -json "$1@$2")
  case $printed in
    *"\"Sum\": \"$3\""*) ;;
    *) echo "cannot use $1 $2: its checksum is not $3" >&2; exit 1 ;;
  esac
  mkdir -p src
  cp -r "$cache/$1@$2" "src/$4"
  chmod -R u+w "src/$4"
}
fetch github.com/traefik/traefik/v3 v3.7.13 h1:T8wy9KuaFzCkmXCqAzDy7t73pBDR1DHrJe3pqXpNXTw= traefik
fetch github.com/abbot/go-http-auth v0.4.0 h1:QjmvZ5gSC7jm3Zg54DqWE/T5m1t2AfDu6QlXJT0EVT0= go-http-auth

# Traefik's archive lacks this module: two empty types.
mkdir -p src/ext
mv ext.go src/ext/
printf 'module github.com/traefik/traefik/dynamic/ext\n\ngo 1.22\n' > src/ext/go.mod

# Traefik uses a fork of this module with two more functions.
mv go-http-auth-stale.go src/go-http-auth/
printf 'module github.com/abbot/go-http-auth\n\ngo 1.22\n\nrequire golang.org/x/crypto v0.47.0\n' > src/go-http-auth/go.mod

# The clients of Amazon ECS and of a hundred DNS providers are most of what would be compiled.
rm src/traefik/pkg/provider/ecs/*.go
mv ecs.go src/traefik/pkg/provider/ecs/
sed -i -e '/"github.com\/go-acme\/lego\/v5\/providers\/dns"$/d' \
  -e 's/dns.NewDNSChallengeProviderByName(p.DNSChallenge.Provider)/nil, fmt.Errorf("this build has no DNS providers")/' \
  src/traefik/pkg/provider/acme/provider.go
