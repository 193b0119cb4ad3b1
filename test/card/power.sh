#!/bin/sh
# A board with power: QEMU emulates arm64 and starts the card's image as the firmware of a Raspberry Pi would, with the kernel's
# command line from its boot partition, again and again until the power is cut (SIGTERM).
#   sh test/card/power.sh FOLDER       with c1.img, data.img, vmlinuz and initrd
set -eu
image=$1/c1.img kernel=$1/vmlinuz initrd=$1/initrd tap=card1 mac=02:62:63:00:00:01
trap '[ -z "${machine:-}" ] || kill -9 "$machine"; exit 0' TERM
while :; do
  line=$(mtype -i "$image@@8M" ::cmdline.txt)
  echo "power: $line"
  qemu-system-aarch64 -machine virt -cpu cortex-a72 -smp 2 -m 2048 -display none -serial stdio -monitor none -no-reboot \
    -kernel "$kernel" -initrd "$initrd" -append "$line" \
    -drive "file=$image,format=raw,if=none,id=card" -device virtio-blk-pci,drive=card \
    -drive "file=$1/data.img,format=raw,if=none,id=data" -device virtio-blk-pci,drive=data \
    -netdev "tap,id=cable,ifname=$tap,script=no,downscript=no" -device "virtio-net-pci,netdev=cable,mac=$mac,romfile=" \
    -device virtio-rng-pci </dev/null &
  machine=$!
  wait "$machine" || exit 1
done
