- name: What this board has is known
  ansible.builtin.stat:
    path: '{{ item }}'
    get_checksum: false
  loop:
    [
      /boot/firmware/cmdline.txt,
      /boot/cmdline.txt,
      /dev/watchdog0,
      /etc/rpi/swap.conf,
      /etc/NetworkManager/conf.d,
      /etc/dhcpcd.conf,
    ]
  register: board_has

# The firmware says cgroup_disable=memory; what comes later on the line wins (raspberrypi/linux issue 6980). Since Debian 12
# the file is on /boot/firmware; what is left at the old place is only a note.
- name: Memory control group is on in the kernel's command line
  ansible.builtin.replace:
    path: "{{ (board_has.results[0].stat.exists) | ternary('/boot/firmware/cmdline.txt', '/boot/cmdline.txt') }}"
    regexp: '^(?!.*\bcgroup_enable=memory\b)(.*\S)\s*$'
    replace: '\1 cgroup_enable=memory'
  when: board_has.results[0].stat.exists or board_has.results[1].stat.exists
  notify: Board runs with its new command line

- name: Folder of systemd's settings exists
  ansible.builtin.file:
    path: /etc/systemd/system.conf.d
    state: directory
    mode: '0755'

# A shutdown ends with SIGTERM to what is left, the pods, and waits as long for one that does not listen as for a service,
# 90 s by systemd's default: a pod's own default is 30.
- name: Shutdown waits for pods as long as they ask by default
  ansible.builtin.copy:
    content: "[Manager]\nDefaultTimeoutStopSec=30\n"
    dest: /etc/systemd/system.conf.d/bramble-shutdown.conf
    mode: '0644'
  notify: Systemd knows its settings

- name: Kind of the hardware watchdog, and its longest time, are known
  ansible.builtin.command:
    cmd: sh
    stdin: "{{ lookup('ansible.builtin.file', 'watchdog.sh') }}"
  register: board_watchdog
  changed_when: false
  failed_when: false
  check_mode: false

- name: Watchdog's time is one that the chip can count
  ansible.builtin.assert:
    that: bramble_watchdog_seconds | int < 16 or bramble_watchdog_seconds | int % 16 >= 10
    quiet: true
    fail_msg: >-
      bramble_watchdog_seconds is {{ bramble_watchdog_seconds }}, which the watchdog of a Raspberry Pi counts as
      {{ bramble_watchdog_seconds | int % 16 }} seconds: it would restart a healthy board. Take 60, 90 or 300.
  when: board_watchdog_is_bcm | bool

# The name comes after the 40-... of Raspberry Pi OS 13, which arms it with a minute too: the last name wins. At a restart
# systemd arms it once more, by default with ten minutes, which the chip of a Raspberry Pi counts as 8 s.
- name: Hardware watchdog restarts a board that hangs
  ansible.builtin.copy:
    content: "[Manager]\nRuntimeWatchdogSec={{ board_watchdog_seconds }}\nRebootWatchdogSec={{ board_watchdog_seconds }}\n"
    dest: /etc/systemd/system.conf.d/bramble.conf
    mode: '0644'
  when: board_has.results[2].stat.exists and bramble_watchdog_seconds | int > 0
  notify: Systemd knows its settings

# Kept for the plays that follow, which do not know this role's variables.
- name: Seconds after which hardware has restarted a board that hangs are known
  ansible.builtin.set_fact:
    board_restart_seconds: '{{ board_watchdog_seconds | int if board_has.results[2].stat.exists else 0 }}'

- name: Clock is set from the network
  ansible.builtin.systemd_service:
    name: systemd-timesyncd
    enabled: true
    state: started
  when: not board_has_clock_setter | bool

# Else it may ask for addresses by DHCP on what it takes for another cable.
- name: NetworkManager leaves the pod network alone
  ansible.builtin.copy:
    src: network-manager.conf
    dest: /etc/NetworkManager/conf.d/bramble.conf
    mode: '0644'
  when: board_has.results[4].stat.exists
  notify: NetworkManager knows what is not its own

# The choice of raspi-config. First in the file, since all that follows an `interface` is for that one alone. In force from the
# next start on, which a Raspberry Pi needs at the first run anyway.
- name: Dhcpcd leaves the pod network alone
  ansible.builtin.lineinfile:
    path: /etc/dhcpcd.conf
    line: denyinterfaces cni0 veth* bramble-vx
    insertbefore: BOF
  when: board_has.results[5].stat.exists

- name: Swap in use is known
  ansible.builtin.command: swapon --show=NAME --noheadings
  register: board_swap
  changed_when: false
  check_mode: false

- name: Swap is off
  ansible.builtin.command: swapoff --all
  when: bramble_swap_off | bool and board_swap.stdout != ''
  changed_when: true

# Raspberry Pi OS 13: from the next start on its generator makes no units, and takes its swap file of 2 GB off the card.
- name: Folder of Raspberry Pi OS's swap settings exists
  ansible.builtin.file:
    path: /etc/rpi/swap.conf.d
    state: directory
    mode: '0755'
  when: bramble_swap_off | bool and board_has.results[3].stat.exists

- name: Raspberry Pi OS makes no swap
  ansible.builtin.copy:
    content: "# Written by Ansible (role board).\n[Main]\nMechanism=none\n"
    dest: /etc/rpi/swap.conf.d/zz-bramble.conf
    mode: '0644'
  when: bramble_swap_off | bool and board_has.results[3].stat.exists

# dphys-swapfile until Raspberry Pi OS 12, the next two of rpi-swap from 13 on; the target is what starts those of fstab and
# of partitions.
- name: Swap stays off
  ansible.builtin.file:
    src: /dev/null
    dest: '/etc/systemd/system/{{ item }}'
    state: link
    force: true
  loop: [dphys-swapfile.service, rpi-resize-swap-file.service, systemd-zram-setup@zram0.service, swap.target]
  when: bramble_swap_off | bool

- name: Disks hold volumes to their sizes
  ansible.builtin.script: project-quotas.sh
  register: board_quotas
  changed_when: "'holds volumes' in board_quotas.stdout"
  when: bramble_project_quotas | bool
