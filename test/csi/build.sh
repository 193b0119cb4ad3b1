#!/bin/sh
# Builds upstream's CSI sidecars, SPIFFE's driver and the one of folders/ by package name, in one module so that they share what is
# compiled. Go 1.26 or newer; ten minutes on two cores, once.
#   sh test/csi/build.sh <folder>
set -eu
dir=${1:?a folder for the programs}
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$dir/bin" "$dir/module"
cp -r "$here/go.mod" "$here/folders" "$dir/module/"
cd "$dir/module"
export CGO_ENABLED=0 GOFLAGS=-mod=mod GOWORK=off
csi=github.com/kubernetes-csi
nice go build -trimpath -ldflags '-s -w' -o "$dir/bin/" ./folders \
  $csi/external-provisioner/v6/cmd/csi-provisioner \
  $csi/external-resizer/v2/cmd/csi-resizer \
  $csi/external-snapshotter/v8/cmd/csi-snapshotter \
  $csi/external-snapshotter/v8/cmd/snapshot-controller \
  $csi/node-driver-registrar/cmd/csi-node-driver-registrar
# Apart, since it is written against an older specification.
GOBIN="$dir/bin" GOFLAGS= nice go install -trimpath -ldflags '-s -w' github.com/spiffe/spiffe-csi/cmd/spiffe-csi-driver@v0.2.13
ln -sfn "$(go list -m -f '{{.Dir}}' $csi/external-snapshotter/client/v8)/config/crd" "$dir/kinds"
