# Makes boards with a blank Debian 12/13 or Raspberry Pi OS into one cluster, and brings a new release to boards that are one:
#   ansible-playbook -i inventory.yml site.yml
# Groups: `control` (1, 3, 5 or 7 boards; the first founds the cluster) and `workers`. A second run changes nothing.
- name: Boards of the bramble
  hosts: control:workers
  become: true
  # The roles ask for the one fact they need, which takes a third of the time.
  gather_facts: false
  pre_tasks:
    - name: Inventory is that of a cluster
      ansible.builtin.include_tasks: inventory-check.yml
  roles:
    - role: board
    - role: containerd
    - role: bramble
  post_tasks:
    - name: Settings of the system are on record
      ansible.builtin.import_tasks: record-system.yml

# One board after the other, each once the last serves again: a new release stops no cluster, and one that does not work
# stops at the first board. All others are in the group by now, so that this mostly has nothing to do.
- name: Boards that run something older
  hosts: control:workers:!bramble_current
  become: true
  gather_facts: false
  serial: 1
  tasks:
    - name: Parts start again
      ansible.builtin.include_role:
        name: bramble
        tasks_from: restart
