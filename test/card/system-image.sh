#!/bin/sh
# Makes an image as Raspberry Pi OS comes: partition table, FAT `bootfs` of 512 MiB, ext4 `rootfs`.
#   sh test/card/system-image.sh TREE IMAGE [MIB OF ROOTFS]
set -eu
tree=$1 image=$2 root=${3:-3072} boot=512
rm -f "$image"
truncate -s "$((8 + boot + root))M" "$image"
printf '%s\n' 'label: dos' "start=8MiB, size=${boot}MiB, type=c" "start=$((8 + boot))MiB, size=${root}MiB, type=83" |
  sfdisk --quiet "$image"
files=$(mktemp -d)
trap 'rm -rf "$files"' EXIT
# An emulator on a busy machine is slower than any card: systemd would give devices up. Without `lsm` it loads programs into the
# kernel that a Pi's has no place for.
echo 'console=ttyAMA0 root=/dev/vda2 rootfstype=ext4 fsck.repair=yes rootwait lsm=capability' \
  'systemd.default_device_timeout_sec=1800 systemd.default_timeout_start_sec=1800' >"$files/cmdline.txt"
echo '#cloud-config' >"$files/user-data"
echo 'instance-id: system-image' >"$files/meta-data"
disk=$image@@8M
mformat -i "$disk" -F -v bootfs -T "$((boot * 2048))" -h 255 -s 63 ::
mcopy -i "$disk" "$files"/* ::
grep -q /mnt/data "$tree/etc/fstab" || echo '/dev/vdb /mnt/data ext4 defaults 0 2' >>"$tree/etc/fstab"
mkfs.ext4 -q -F -L rootfs -d "$tree" -E "offset=$(((8 + boot) << 20))" "$image" "${root}M"
