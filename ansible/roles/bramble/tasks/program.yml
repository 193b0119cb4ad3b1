# The release that a board runs, and its command.
- name: Release is the one that runs
  ansible.builtin.file:
    src: '{{ bramble_release_dir }}'
    dest: /opt/bramble
    state: link
  register: bramble_linked
  when: bramble_release != ''

- name: Command is in place
  ansible.builtin.copy:
    src: bramble
    dest: /usr/local/bin/bramble
    mode: '0755'
  register: bramble_command
