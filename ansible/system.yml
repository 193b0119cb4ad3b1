# The operating system's settings alone. `bramble apply` has each board run this on itself (src/board/maintenance/system.sh).
- name: System of the board
  hosts: all
  gather_facts: false
  roles:
    - role: board
    - role: containerd
  tasks:
    - name: Settings are on record
      ansible.builtin.import_tasks: record-system.yml
