#!/bin/sh
# Runs upstream's conformance tests against this checkout's rack, which must be up.
#   sh test/conformance/run.sh <folder of build.sh> [regular expression over the tests' names]
set -eu
dir=$(cd "${1:?the folder that build.sh has filled}" && pwd)
focus=${2:-'\[Conformance\]'}
here=$(cd "$(dirname "$0")" && pwd)
cd "$here/../.."
PATH=$PWD/node_modules/.bin:$dir/bin:$PWD/.rack/bin:$PATH
if [ -n "${BEYOND:-}" ]; then
  focus=${2:-.}
  SKIP="$(node test/conformance/beyond.ts)${SKIP:+|$SKIP}"
fi

[ -e "$dir/images.tar" ] || node test/conformance/images.ts "$dir"
[ -e "$dir/layout/index.json" ] || { mkdir -p "$dir/layout" && tar -xf "$dir/images.tar" -C "$dir/layout"; }
nodes() { kubectl --kubeconfig .rack/kubeconfig get nodes -o jsonpath='{.items[*].metadata.name}' "$@"; }
# Tests pull from a registry beside the rack, and no board asks another.
for board in $(nodes); do
  node src/main.ts rack exec "$board" -- sh -c 'mkdir -p /etc/containerd/certs.d/registry.k8s.io
    gateway=$(ip -4 route show default | cut -d " " -f 3)
    printf "server = \"http://%s:5099\"\n[host.\"http://%s:5099\"]\n" "$gateway" "$gateway" >/etc/containerd/certs.d/registry.k8s.io/hosts.toml'
done
# Workers get the images beforehand: a first pull would take longer than some tests wait.
for board in $(nodes -l '!node-role.kubernetes.io/control-plane'); do
  on() { node src/main.ts rack exec "$board" -- ctr -n k8s.io images "$@"; }
  on ls -q | grep -q e2e-test-images/agnhost:2.66.1 || on import - <"$dir/images.tar" >/dev/null &
done
wait
# Tests beyond conformance skip themselves without zones, a second runtime handler and the number of Nodes.
if [ -n "${BEYOND:-}" ]; then
  zone=0
  for board in $(nodes); do
    zone=$((zone % 3 + 1))
    kubectl --kubeconfig .rack/kubeconfig label --overwrite node "$board" "topology.kubernetes.io/zone=zone-$zone" >/dev/null
    node src/main.ts rack exec "$board" -- sh -c 'grep -q test-handler "$0" && exit
      printf "%s\n" "[plugins.\"io.containerd.grpc.v1.cri\".containerd.runtimes.test-handler]" \
        "runtime_type = \"io.containerd.runc.v2\"" >>"$0" && systemctl restart containerd' /etc/containerd/config.toml
  done
  E2E_FLAGS="-num-nodes=$(nodes -l '!node-role.kubernetes.io/control-plane' | wc -w) ${E2E_FLAGS:-}"
fi

report=$PWD/.rack/conformance
rm -rf "$report"
mkdir -p "$report"
node test/fake/registry-process.ts "$dir/layout" 5099 >/dev/null &
registry=$!
trap 'kill $registry' EXIT
status=0
# Half of a test's time is waiting: more of them run at once than there are cores. Serial ones come last, one by one.
ginkgo run -procs="${PROCS:-4}" -no-color -timeout="${TIMEOUT:-3h}" -focus="$focus" -skip="${SKIP:-no such test}" "$dir/bin/e2e.test" -- \
  -kubeconfig="$PWD/.rack/kubeconfig" -kubectl-path="$(command -v kubectl)" -provider=skeleton \
  -report-dir="$report" -repo-root="$dir/kubernetes" -disable-log-dump ${E2E_FLAGS:-} || status=$?
node test/conformance/passed.ts "$report/junit_01.xml" || status=1
exit "$status"
