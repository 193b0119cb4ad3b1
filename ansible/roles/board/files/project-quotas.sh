#!/bin/sh
# Has the disks of fstab hold volumes to their sizes, where no data is at risk. Prints a line for each disk that it changes.
#   - An ext4 data disk with nothing on it learns to count projects, at once.
#   - An ext4 that counts projects, and an XFS data disk, get the option `prjquota`, which holds from their next mount on.
#   sh project-quotas.sh [FSTAB]
set -eu
fstab=${1:-/etc/fstab}

counts_projects() {
  tune2fs -l "$1" | grep -q '^Project quota inode'
}

is_empty() {
  [ -z "$(find "$1" -mindepth 1 ! -path "$1/lost+found" -print -quit)" ]
}

add_option() {
  awk -v path="$1" '$1 !~ /^#/ && $2 == path { $4 = ($4 == "" ? "defaults" : $4) ",prjquota" } { print }' "$fstab" >"$fstab.new"
  chmod --reference="$fstab" "$fstab.new"
  sync "$fstab.new"
  mv "$fstab.new" "$fstab"
  echo "$1 holds volumes to their sizes"
}

awk '$1 !~ /^#/ && $2 ~ /^\// && $2 !~ /^\/boot/ && $4 !~ /quota|qnoenforce|bind|(^|,)ro(,|$)/ { print $2 }' "$fstab" |
  while read -r path; do
    mounted=$(findmnt --noheadings --raw --types ext4,xfs --output FSTYPE,SOURCE --mountpoint "$path") || continue
    device=${mounted#* }
    # A kernel without quotas would refuse to mount the disk afterwards.
    case $mounted in
    xfs*) [ "$path" = / ] || [ ! -e /proc/fs/xfs/xqm ] || add_option "$path" ;;
    ext4*)
      modprobe --quiet quota_v2 || continue
      if counts_projects "$device"; then
        add_option "$path"
      elif is_empty "$path" && umount "$path"; then
        if tune2fs -O project -Q prjquota "$device" >&2; then add_option "$path"; fi
        mount --fstab "$fstab" "$path"
      fi
      ;;
    esac
  done
