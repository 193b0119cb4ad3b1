#!/bin/sh
# The little that Debian's kernel needs to find its root on QEMU's disk, in place of an initramfs made on the board.
#   sh test/card/initrd.sh KERNEL TREE OUT      (KERNEL: the unpacked package; TREE: the system's files)
# As that of Raspberry Pi OS, it checks root, mounts it read-only, and has no module for quotas.
set -eu
kernel=$1 tree=$2 out=$3
version=$(ls "$kernel/usr/lib/modules")
root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
mkdir -p "$root/bin" "$root/modules" "$root/dev" "$root/proc" "$root/root"
mkdir -p "$root/lib" "$root/run"
cp "$tree/usr/bin/busybox" "$tree/usr/sbin/e2fsck" "$root/bin/"
for name in ld-linux-aarch64 libc libext2fs libe2p libcom_err libblkid libuuid; do
  cp "$tree/usr/lib/aarch64-linux-gnu/$name".so.? "$root/lib/"
done
[ -e "$kernel/lib" ] || ln -s usr/lib "$kernel/lib"
depmod -b "$kernel" "$version"
number=100
for module in virtio_blk ext4; do
  modprobe --dirname "$kernel" --set-version "$version" --show-depends "$module" | sed -n 's/^insmod \([^ ]*\).*/\1/p'
done | awk '!seen[$0]++' | while read -r file; do
  number=$((number + 1))
  case $file in *.xz) xz -dc "$file" ;; *.zst) zstd -dcq "$file" ;; *) cat "$file" ;; esac >"$root/modules/$number.ko"
done
cat >"$root/init" <<'END'
#!/bin/busybox sh
/bin/busybox mount -t devtmpfs dev /dev
/bin/busybox mount -t proc proc /proc
for module in /modules/*; do /bin/busybox insmod "$module"; done
until [ -e /dev/vda2 ]; do /bin/busybox sleep 1; done
/bin/busybox mount -t tmpfs -o mode=755 run /run
/bin/busybox mkdir /run/initramfs
EXT2FS_NO_MTAB_OK=1 /bin/e2fsck -y /dev/vda2
[ $? -ge 4 ] || : >/run/initramfs/fsck-root
/bin/busybox mount -t ext4 -o ro /dev/vda2 /root
/bin/busybox umount /proc
/bin/busybox mount --move /dev /root/dev
/bin/busybox mount --move /run /root/run
exec /bin/busybox switch_root /root /sbin/init
END
chmod +x "$root/init"
(cd "$root" && find . | cpio --quiet -o -H newc) | gzip -1 >"$out"
