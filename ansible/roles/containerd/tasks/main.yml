- name: Containerd is configured
  ansible.builtin.template:
    src: config.toml.j2
    dest: /etc/containerd/config.toml
    mode: '0644'
  notify: Containerd runs with its new configuration

- name: Folder for all registries exists
  ansible.builtin.file:
    path: /etc/containerd/certs.d
    state: directory
    mode: '0755'

- name: A boot removes the files that a power cut may have damaged
  ansible.builtin.copy:
    src: after-power-cut.conf
    dest: /etc/tmpfiles.d/bramble-containerd.conf
    mode: '0644'

- name: Folders for registry mirrors exist
  ansible.builtin.file:
    path: '/etc/containerd/certs.d/{{ item.key }}'
    state: directory
    mode: '0755'
  loop: '{{ bramble_registry_mirrors | dict2items }}'

- name: Registry mirrors are configured
  ansible.builtin.template:
    src: hosts.toml.j2
    dest: '/etc/containerd/certs.d/{{ item.key }}/hosts.toml'
    mode: '0644'
  loop: '{{ bramble_registry_mirrors | dict2items }}'

- name: Mirrors that this role configured earlier are known
  ansible.builtin.find:
    paths: /etc/containerd/certs.d
    patterns: hosts.toml
    contains: '# Written by Ansible \(role containerd\)'
    recurse: true
  register: containerd_mirrors

- name: Mirrors that are no longer wanted are gone
  ansible.builtin.file:
    path: '{{ item }}'
    state: absent
  loop: "{{ containerd_mirrors.files | map(attribute='path') | list }}"
  when: item | dirname | basename not in bramble_registry_mirrors

- name: Containerd runs, now and after every start
  ansible.builtin.systemd_service:
    name: containerd
    enabled: true
    state: started

- name: New configuration holds before images come
  ansible.builtin.meta: flush_handlers

- name: Images without a registry are there
  ansible.builtin.include_tasks: images.yml
  when: bramble_image_archive != ''
