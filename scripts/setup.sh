#!/bin/sh
# Installs what the rack needs and this machine lacks, on Debian 12/13 and Raspberry Pi OS; says nothing when nothing is
# missing.
#   sh scripts/setup.sh [--test | --build]
#     --test    what the tests want besides
#     --build   npm packages and generated schemas alone: compiling needs no rack, and any user may do it
set -eu
cd "$(dirname "$0")/.."

fail() {
  echo "setup: $*" >&2
  exit 1
}

# Two at once (`up` in one window, `test` in another) would install over each other.
exec 9<scripts/setup.sh
flock 9

# A program that must be there, and the package that brings it. Ansible and kubectl come with the boards' own Debian tree.
need="
systemd-nspawn:systemd-container
mmdebstrap:mmdebstrap
nft:nftables
ip:iproute2
ssh-keygen:openssh-client
nsenter:util-linux
journalctl:systemd
apt-config:apt
"
keyring=/usr/share/keyrings/debian-archive-keyring.gpg
case ${1:-} in
--test)
  need="$need
conntrack:conntrack
faketime:faketime
chromium:chromium
mcopy:mtools
containerd:containerd
runc:runc
/usr/lib/cni/bridge:containernetworking-plugins
dnsmasq:dnsmasq-base
restic:restic
fusermount:fuse3
"
  ;;
--build) need= keyring=/ ;;
esac

system=$(uname -sm)
case $system in
'Linux x86_64' | 'Linux aarch64') ;;
*) fail "this takes Linux on x86_64 or arm64 (aarch64): here is $system" ;;
esac

missing=
PATH=$PATH:/usr/sbin:/sbin
for pair in $need; do
  command -v "${pair%%:*}" >/dev/null 2>&1 || missing="$missing ${pair#*:}"
done
# The keys that Debian 13 is signed with; Debian 12 has them since its 12.1.
[ -e "$keyring" ] || missing="$missing debian-archive-keyring"

if [ -n "$missing" ]; then
  command -v apt-get >/dev/null 2>&1 || fail "missing:$missing. Without apt-get, install them yourself"
  [ "$(id -u)" = 0 ] || fail "missing:$missing. Run as root (sudo) to install them"
  echo "setup: installing$missing" >&2
  log=$(mktemp)
  trap 'rm -f "$log"' EXIT
  export DEBIAN_FRONTEND=noninteractive
  # Lists may be old, or none be there: fetched once when a first try fails.
  # shellcheck disable=SC2086 # a list of words
  apt-get install -y --no-install-recommends $missing >"$log" 2>&1 ||
    { apt-get update && apt-get install -y --no-install-recommends $missing; } >"$log" 2>&1 ||
    { tail -5 "$log" >&2; fail "could not install$missing"; }
  # Tests start a containerd of their own: the one that came for them need not run here.
  case $missing in *" containerd"*) systemctl disable --now containerd >/dev/null 2>&1 || true ;; esac
fi

# An installed package has its code and Node with it.
[ -e package-lock.json ] || exit 0

# The copy of the lock file that npm leaves says which one is installed.
if [ ! -e node_modules/.package-lock.json ] || [ package-lock.json -nt node_modules/.package-lock.json ]; then
  command -v npm >/dev/null 2>&1 || fail "npm is missing: apt-get install npm"
  echo "setup: installing npm packages" >&2
  # ci insists that the lock file names the packages of every platform; a registry's mirror may lack some of other
  # platforms. The second way keeps to the lock file's versions too, and leaves it as it is.
  npm ci --no-audit --no-fund --loglevel=silent >&2 ||
    npm install --no-save --no-audit --no-fund --loglevel=error >&2 || fail "npm install failed"
fi

sh scripts/link-node.sh

schemas=src/api/schema
if [ ! -e $schemas/definitions.json ] || [ -n "$(find $schemas -type f -newer $schemas/definitions.json)" ]; then
  echo "setup: generating API schemas" >&2
  npm run --silent generate >&2 || fail "npm run generate failed"
fi
