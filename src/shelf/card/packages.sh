#!/bin/sh
# Fetches the Debian packages that boards need, with all that those need, for boards that reach no Debian mirror: a folder that
# apt can install from. Debian's signatures are checked by the apt of this machine.
#   sh src/shelf/card/packages.sh FOLDER [trixie|bookworm] [arm64|amd64]
set -eu
out=$(realpath -m "$1") suite=${2:-trixie} arch=${3:-arm64}
cd "$(dirname "$0")/../../.."
mirror=${BRAMBLE_DEBIAN_MIRROR:-http://deb.debian.org/debian}
keyring=/usr/share/keyrings/debian-archive-keyring.gpg

fail() {
  echo "packages: $*" >&2
  exit 1
}
command -v apt-get >/dev/null 2>&1 && command -v dpkg-deb >/dev/null 2>&1 ||
  fail "this takes Debian, Ubuntu or Raspberry Pi OS. Run it there, and copy the folder $(basename "$out") here: $0 $*"
[ -e "$keyring" ] || fail 'missing: sudo apt install debian-archive-keyring'

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
mkdir -p "$work/lists/partial" "$work/archives/partial" "$work/state"
: >"$work/status" # as if nothing was installed: whatever an image lacks is there
for line in "$mirror $suite" "$mirror $suite-updates" "http://deb.debian.org/debian-security $suite-security"; do
  echo "deb [arch=$arch signed-by=$keyring] $line main"
done >"$work/sources.list"
cat >"$work/apt.conf" <<END
APT::Architecture "$arch";
APT::Architectures { "$arch"; };
APT::Sandbox::User "";
Acquire::Languages "none";
Dir::State "$work/state";
Dir::State::status "$work/status";
Dir::State::lists "$work/lists";
Dir::Cache "$work";
Dir::Etc::sourcelist "$work/sources.list";
Dir::Etc::sourceparts "-";
END
export APT_CONFIG="$work/apt.conf"

# What the playbook installs, and the playbook's own program.
packages=$(sed -n '/^bramble_packages:/,/^$/s/^  - \([^ ]*\).*/\1/p' ansible/roles/board/defaults/main.yml)
apt-get --quiet --quiet update >&2
# shellcheck disable=SC2086 # a list of words
apt-get --quiet --quiet --yes --no-install-recommends --download-only install $packages ansible-core python3-apt >&2

partial=$out.partial
rm -rf "$partial"
mkdir -p "$partial"
for file in "$work"/archives/*.deb; do
  name=$(dpkg-deb --field "$file" Package)
  mv "$file" "$partial/$name.deb" # apt's own names are not all such as a FAT partition can have
  dpkg-deb --field "$partial/$name.deb"
  echo "Filename: ./$name.deb"
  echo "Size: $(stat --format=%s "$partial/$name.deb")"
  echo "SHA256: $(sha256sum "$partial/$name.deb" | cut -d ' ' -f 1)"
  echo
done >"$partial/Packages"
rm -rf "$out"
mv "$partial" "$out"
