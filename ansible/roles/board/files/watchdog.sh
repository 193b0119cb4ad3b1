#!/bin/sh
# Prints the hardware watchdog's name and the most seconds that it takes (0: any), or nothing when they are unknown.
#   sh watchdog.sh [FOLDER [KERNEL]]
set -eu
folder=${1:-/sys/class/watchdog/watchdog0} kernel=${2:-$(uname -r)}

if [ -e "$folder/identity" ]; then
  cat "$folder/identity" "$folder/max_timeout"
elif [ "$(basename "$(readlink "$folder/device/driver")")" = bcm2835-wdt ]; then
  # Raspberry Pi kernels before June 2025 lack those files (CONFIG_WATCHDOG_SYSFS). From 6.6 on the driver takes any time.
  echo 'Broadcom BCM2835 Watchdog timer'
  if dpkg --compare-versions "${kernel%%[!0-9.]*}" ge 6.6; then echo 0; else echo 15; fi
fi
