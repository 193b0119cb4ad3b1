# A board of the rack: its kernel, clock and swap are those of the machine below.
board_is_container: '{{ board_virt.rc == 0 }}'
board_packages: "{{ bramble_packages | difference(['systemd-timesyncd'] if board_is_container or board_has_clock_setter else []) }}"
board_has_clock_setter: >-
  {{ board_clocks.stdout_lines | select('match', 'installed (?!systemd-timesyncd ).*\btime-daemon\b') | list != [] }}
# Packages that apt would take away for those that are needed.
board_removals: "{{ board_simulation.stdout_lines | map('regex_findall', '^Remv (\\S+)') | flatten }}"
# The most seconds that the watchdog's driver takes; 0 is any. Raspberry Pi kernels before 6.6 name 15; an unknown one counts as 15.
board_watchdog_max: '{{ board_watchdog.stdout_lines[1] | default(15) | int }}'
# A reload of all units keeps systemd from feeding the watchdog for 10 s and more on a slow card: one that cannot count to
# half a minute would restart healthy boards.
board_watchdog_seconds: >-
  {{ bramble_watchdog_seconds | int if board_watchdog_max | int == 0
     else 0 if board_watchdog_max | int < 30
     else [bramble_watchdog_seconds | int, board_watchdog_max | int - 1] | min }}
# The chip of Raspberry Pis counts to 15, and its driver takes any number by its rest: 60 is 12 s, 100 is 4 s
# (raspberrypi/linux pull 7432). systemd feeds it every 8 s by way of the kernel.
board_watchdog_is_bcm: "{{ board_watchdog.stdout_lines[0] | default('') is search('BCM2835') }}"
