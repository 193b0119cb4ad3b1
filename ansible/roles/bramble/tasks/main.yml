# Each board changes in one step what its parts run with and starts them again with it: here boards that run nothing yet,
# all at once; those that serve one after the other, in the play after this (restart.yml).
- name: Release is on the board
  ansible.builtin.include_tasks: release.yml
  when: bramble_release != ''

# By the release that is to run, and before anything changes: it names each variable that is wrong.
- name: Files of the board's settings are known
  ansible.builtin.command:
    argv:
      - '{{ bramble_program_dir }}/node_modules/node-linux-{{ bramble_arch }}/bin/node'
      - '{{ bramble_program_dir }}/dist/src/main.js'
      - configure
      - '{{ inventory_hostname }}'
      - '{{ bramble_role }}'
    stdin: "{{ dict(bramble_set | zip(query('ansible.builtin.vars', *bramble_set))) | to_json }}"
  register: bramble_configured
  changed_when: false
  check_mode: false

- name: Start of the board's parts is known
  ansible.builtin.command: # noqa: command-instead-of-module
    cmd: systemctl show --value --property=ExecMainStartTimestampMonotonic bramble-join
  register: bramble_started
  changed_when: false
  check_mode: false

# The founder makes the cluster's tokens with it.
- name: Board that runs nothing yet has the program
  ansible.builtin.include_tasks: program.yml
  when: not bramble_serves | bool

# It serves its board for good, whichever tokens the cluster gives now; unless all control boards are new, and so the cluster.
- name: Token that the board has for its role is known
  ansible.builtin.command: # noqa: command-instead-of-module
    argv: [sed, -n, '/^role: {{ bramble_role }}$/,$ s/^token: "\(.*\)"$/\1/p', /etc/bramble/config.yaml]
  register: bramble_own_token
  changed_when: false
  failed_when: false
  check_mode: false
  no_log: true

- name: Board without a token is given one
  ansible.builtin.include_tasks: tokens.yml
  when: bramble_own_token.stdout == ''

- name: Board that runs nothing yet has the files of its parts
  ansible.builtin.include_tasks: files.yml
  when: not bramble_serves | bool

- name: What would change on a board that serves is known
  ansible.builtin.include_tasks:
    file: files.yml
    apply:
      check_mode: true
  when: bramble_serves | bool

# By the times of the files too: an earlier run may have been cut off between them and the start.
- name: What has changed since the parts started is known
  ansible.builtin.shell:
    cmd: |
      age=$(awk '{ printf "%.2f", $1 - {{ bramble_started.stdout }} / 1000000 }' /proc/uptime)
      find /opt/bramble /usr/local/bin/bramble /etc/bramble/config.yaml -maxdepth 0 ! -type d -newerct "$age seconds ago"
  register: bramble_newer
  changed_when: false
  check_mode: false
  when: bramble_serves | bool

- name: Boards that run what they have are known
  ansible.builtin.group_by:
    key: bramble_current
  changed_when: false
  when: bramble_is_current | bool

- name: Parts run, now and after every start
  ansible.builtin.include_tasks: run.yml
  when: bramble_is_current | bool

# The board publishes the difference between this copy and the new file. Releases before 0.3.0 kept no such copy.
- name: Control board remembers the settings that it published
  ansible.builtin.shell:
    cmd: cp /etc/bramble/network.yaml /var/lib/bramble/network.yaml.published
    creates: /var/lib/bramble/network.yaml.published
    removes: /etc/bramble/network.yaml
  changed_when: false
  when: bramble_role == 'control' and bramble_serves | bool

# Taken in at once, without a restart.
- name: Control board knows the cluster's settings
  ansible.builtin.copy:
    content: '{{ bramble_files.network }}'
    dest: /etc/bramble/network.yaml
    mode: '0600'
  when: bramble_role == 'control'
