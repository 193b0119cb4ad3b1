- name: Inventory has control boards
  ansible.builtin.assert:
    that: groups['control'] | default([]) | length > 0
    quiet: true
    fail_msg: The inventory has no group `control` with a board in it; see inventory-example.yml.
  run_once: true

- name: Board has a name that a Node can have
  ansible.builtin.assert:
    that: inventory_hostname is match('[a-z0-9]([-a-z0-9.]*[a-z0-9])?$')
    quiet: true
    fail_msg: >-
      A board cannot be called "{{ inventory_hostname }}": names are of lower-case letters, digits, "-" and ".", and begin
      and end with a letter or digit.

- name: Address of the API is no board's own
  ansible.builtin.assert:
    that: bramble_api_address | default('') != ansible_host | default(inventory_hostname)
    quiet: true
    fail_msg: >-
      bramble_api_address is the address of {{ inventory_hostname }}: it must be one that nothing in your network has.

- name: Release is there
  ansible.builtin.assert:
    that: bramble_release_path is file
    quiet: true
    fail_msg: There is no {{ bramble_release_path }}; `npm run release` makes one.
  when: bramble_release != ''
