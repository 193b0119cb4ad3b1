#!/bin/sh
# Has the root file system of a new card count what each project uses, so that a claim's size is a hard limit.
#   sh root-quotas.sh arrange     succeeds when the board must start again for it; fails when nothing is left to do
# ext4 learns this only while nobody writes to it, so systemd runs this file at the end of a shutdown, with root read-only.
# The flasher cannot do it: at the first start the initramfs of Raspberry Pi OS writes to root, and lacks the kernel module
# that such a file system then needs.
set -eu
PATH=/usr/sbin:/usr/bin:/sbin:/bin
hook=/usr/lib/systemd/system-shutdown/bramble-root-quotas tries=/var/lib/bramble-root-quotas
device=$(findmnt --noheadings --output SOURCE /)

is_wanted() {
  ! systemd-detect-virt --container --quiet &&
    [ "$(findmnt --noheadings --output FSTYPE /)" = ext4 ] &&
    ! tune2fs -l "$device" | grep -q '^Project quota inode' &&
    modprobe quota_v2 &&
    # Only an initramfs can mend root before it is mounted, if the power goes in the middle.
    [ -e /run/initramfs/fsck-root ] &&
    # With `rw` the initramfs would mount root before the module can be read from it.
    ! grep -qw rw /proc/cmdline
}

arrange() {
  rm -f "$hook"
  # The power may go before the shutdown ends. A board on which it fails three times goes on with soft limits.
  is_wanted && echo tried >>"$tries" && [ "$(wc -l <"$tries")" -le 3 ] || return 1
  modules=/etc/initramfs-tools/modules
  [ ! -e $modules ] || grep -qx quota_v2 $modules || echo quota_v2 >>$modules
  install -D -m 755 "$0" "$hook"
  sync
}

switch_on() {
  findmnt --options ro / >/dev/null
  # tune2fs takes no mounted device, read-only or not. The kernel writes nothing more to this one before it restarts.
  loop=$(losetup --find --show "$device")
  # Until e2fsck has counted all and taken this mark off, the next start would do so.
  tune2fs -E force_fsck "$loop"
  echo 'bramble: switching quotas on' >/dev/console || true
  tune2fs -O project -Q prjquota "$loop"
  e2fsck -f -y "$loop" || true # 1 when it has counted anew
  losetup --detach "$loop"
  sync "$device"
}

case $1 in
arrange) arrange ;;
*) switch_on ;;
esac
