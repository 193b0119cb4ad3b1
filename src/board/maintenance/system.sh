#!/bin/sh
# Changes the board's operating system, in a unit of its own: the work outlasts the agent and the command that ordered it.
#   system.sh fetch      download Debian's updates, and list them in `pending`
#   system.sh install    install them; /run/reboot-required says whether they need a restart
#   system.sh settings   run the playbook's part for the system, with `inventory.json`
# The files are in /run/bramble/system. `outcome` comes last: `ok`, or the end of `log`. Each step can be run again after a power cut.
set -eu
root=${BRAMBLE_ROOT:-}
home=$root/run/bramble/system
export DEBIAN_FRONTEND=noninteractive LC_ALL=C.UTF-8 HOME=/root
# Bramble restarts boards itself, after a drain.
export NEEDRESTART_SUSPEND=1
# Running processes and pods keep the old code of these.
NEEDS_RESTART='^(linux-image-.*|raspi-firmware|raspberrypi-.*|rpi-eeprom|firmware-.*|libc6|libssl.*|systemd|dbus|containerd|runc)$'

# Files that the owner or the playbook changed stay, and no package is removed.
apt() {
  apt-get --quiet --yes --no-remove -o DPkg::Lock::Timeout=600 -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@"
}

finish_interrupted() {
  if [ -n "$(dpkg --audit)$(ls "$root/var/lib/dpkg/updates")" ]; then
    : >"$root/run/reboot-required"
    dpkg --force-confdef --force-confold --configure -a || true
    apt --fix-broken install
  fi
}

list_pending() {
  apt --simulate --with-new-pkgs upgrade >"$home/simulated"
  sed -n 's/^Inst \([^ :]*\).*/\1/p' "$home/simulated" >"$home/pending"
}

fetch() {
  finish_interrupted
  apt update --error-on=any
  list_pending
  apt --download-only --with-new-pkgs upgrade
}

install() {
  list_pending
  # Before the work, so that an interrupted run still restarts.
  if grep -qE "$NEEDS_RESTART" "$home/pending"; then : >"$root/run/reboot-required"; fi
  apt --with-new-pkgs upgrade
  apt clean
  sync
  : >"$home/pending"
}

settings() {
  finish_interrupted
  if ! command -v ansible-playbook; then
    apt update --error-on=any
    apt --no-install-recommends install ansible-core python3-apt
  fi
  ansible=$(dirname "$0")/../../../ansible
  ANSIBLE_CONFIG=$ansible/ansible.cfg ansible-playbook --inventory "$home/inventory.json" --connection local "$ansible/system.yml"
  sync
}

if [ "$1" = step ]; then
  "$2"
elif sh "$0" step "$1" >"$home/log" 2>&1 </dev/null; then
  echo ok >"$home/outcome"
else
  { grep -E '^(E: |fatal: |dpkg: error)' "$home/log" || tail -n 1 "$home/log"; } | head -n 2 | cut -c 1-300 >"$home/outcome"
fi
