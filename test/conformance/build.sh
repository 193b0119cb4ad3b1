#!/bin/sh
# Builds upstream's programs by package name from the Go module proxy: its end-to-end tests and what they need, and the twins of
# our parts. Go 1.26 or newer; a quarter of an hour and 6 GB on two cores, once.
#   sh test/conformance/build.sh <folder> [program...]     what is there already stays
set -eu
dir=${1:?a folder outside the checkout}
shift
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$dir/module" "$dir/bin"
cp -r "$here/go.mod" "$here/go.sum" "$here/stand-ins" "$dir/module/"
cd "$dir/module"
export GOFLAGS=-mod=mod GOWORK=off CGO_ENABLED=0

module=k8s.io/kubernetes
version=$(go list -m -f '{{.Version}}' $module)
minor=${version#v*.}
about=k8s.io/component-base/version
flags="-s -w -X $about.gitVersion=$version -X $about.gitMajor=1 -X $about.gitMinor=${minor%%.*}"

build() {
  [ -e "$dir/bin/$1" ] && return
  case $1 in
  agnhost) nice go build -ldflags "$flags" -o "$dir/bin/$1" $module/test/images/agnhost ;;
  nnp) nice go build -ldflags "$flags" -o "$dir/bin/$1" $module/test/images/nonewprivs ;;
  regression-issue-74839) nice go build -ldflags "$flags" -o "$dir/bin/$1" "$module/test/images/$1" ;;
  *-stand-in) nice go build -ldflags "$flags" -o "$dir/bin/$1" "./stand-ins/${1%-stand-in}" ;;
  csi-provisioner) sh "$here/../csi/build.sh" "$dir/csi" && ln -f "$dir"/csi/bin/csi-* "$dir/bin/" ;;
  crictl) GOBIN=$dir/bin GOFLAGS='' nice go install sigs.k8s.io/cri-tools/cmd/crictl@v1.37.0 ;;
  ginkgo) nice go build -o "$dir/bin/$1" github.com/onsi/ginkgo/v2/ginkgo ;;
  e2e.test) nice go test -c -vet=off -ldflags "$flags" -o "$dir/bin/$1" $module/test/e2e ;;
  sample-apiserver) nice go build -ldflags "$flags" -o "$dir/bin/$1" k8s.io/sample-apiserver ;;
  etcd) nice go build -ldflags '-s -w' -o "$dir/bin/$1" go.etcd.io/etcd/server/v3 ;;
  pebble) GOBIN=$dir/bin GOFLAGS='' nice go install github.com/letsencrypt/pebble/v2/cmd/pebble@v2.10.3 ;;
  *) nice go build -ldflags "$flags" -o "$dir/bin/$1" "$module/cmd/$1" ;;
  esac
  echo "$1"
}

[ $# -gt 0 ] || set -- agnhost nnp sample-apiserver regression-issue-74839 ginkgo e2e.test \
  csi-stand-in csi-provisioner cloud-stand-in crictl \
  kube-apiserver kube-controller-manager kube-scheduler kube-proxy kubelet kubectl etcd pebble
for program; do build "$program"; done

# Files that tests read from the module's own folder, and the certificate that agnhost serves with.
source=$(go list -m -f '{{.Dir}}' $module)
ln -sfn "$source" "$dir/kubernetes"
cp -f "$source"/test/images/agnhost/porter/localhost.* "$dir/bin/"
