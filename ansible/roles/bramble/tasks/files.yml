# What the parts of a board run with.
- name: Program is in place
  ansible.builtin.import_tasks: program.yml

- name: Folder of the configuration exists
  ansible.builtin.file:
    path: /etc/bramble
    state: directory
    mode: '0700'

- name: Board knows its name, role and token
  ansible.builtin.copy:
    content: |
      {{ bramble_files.config }}token: "{{ bramble_token }}"
    dest: /etc/bramble/config.yaml
    mode: '0600'
  register: bramble_config
  no_log: true
