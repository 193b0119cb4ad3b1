# `bramble apply` compares bramble.yaml with this file.
- name: Folder of the record exists
  ansible.builtin.file:
    path: /etc/bramble
    state: directory
    mode: '0700'

- name: Board knows the settings of its system
  ansible.builtin.copy:
    content: '{{ settings | to_json(sort_keys=True) }}'
    dest: /etc/bramble/system.json
    mode: '0600'
  vars:
    settings:
      watchdogSeconds: '{{ bramble_watchdog_seconds }}'
      swapOff: '{{ bramble_swap_off | bool }}'
      projectQuotas: '{{ bramble_project_quotas | bool }}'
      packages: '{{ bramble_packages }}'
      registryMirrors: '{{ bramble_registry_mirrors }}'
      pauseImage: '{{ bramble_pause_image }}'
