#!/bin/sh
# Builds Gateway API's conformance suite and its echo server by package name from the Go module proxy. Go 1.26 or newer.
#   sh test/gateway-conformance/build.sh <folder>     what is there already stays
set -eu
dir=${1:?a folder outside the checkout}
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$dir/module" "$dir/bin"
dir=$(cd "$dir" && pwd)
cp "$here/go.mod" "$here/go.sum" "$dir/module/"
cd "$dir/module"
export GOFLAGS=-mod=mod GOWORK=off CGO_ENABLED=0

suite=sigs.k8s.io/gateway-api/conformance
[ -e ../bin/conformance.test ] || nice go test -c -vet=off -ldflags '-s -w' -o ../bin/conformance.test $suite
[ -e ../bin/echo-basic ] || nice go build -ldflags '-s -w' -o ../bin/echo-basic $suite/echo-basic

# Upstream's definitions and examples, for definitions.ts.
ln -sfn "$(go list -m -f '{{.Dir}}' sigs.k8s.io/gateway-api)" "$dir/gateway-api"
