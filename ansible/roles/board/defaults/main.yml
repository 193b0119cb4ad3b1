# Debian packages that every board needs.
bramble_packages:
  - ca-certificates
  - conntrack # flows of removed UDP endpoints are forgotten with it
  - containerd
  - containernetworking-plugins
  - e2fsprogs
  - haproxy # serves Ingresses, on control boards
  - iproute2
  - iputils-arping # announces the floating address
  - nftables
  - qemu-utils # its storage daemon carries the bytes of mirrored volumes
  - quota # holds volumes to their size, where a disk counts projects
  - restic # copies volumes and the store
  - runc
  - systemd-timesyncd # unless chrony or ntpsec is there: a Pi has no clock of its own, and certificates have dates

# Whether swap goes off: memory limits of pods mean little with it, and a card wears out by it.
bramble_swap_off: true

# Seconds after which the hardware watchdog restarts a board whose systemd hangs; 0 leaves the watchdog as it is. It stays off
# where it cannot count to half a minute (kernels of Raspberry Pis before 6.6).
bramble_watchdog_seconds: 60

# Whether this may restart a board so that a change of its kernel's command line takes effect.
bramble_may_reboot: true

# Whether disks of /etc/fstab get project quotas where no data is at risk (files/project-quotas.sh): a claim's size is then a
# hard limit.
bramble_project_quotas: true
