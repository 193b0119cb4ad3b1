- name: Parts have what the inventory and the release say
  ansible.builtin.include_tasks: '{{ item }}'
  loop: [files.yml, run.yml]

# Should it fail, the server restarts HAProxy itself.
- name: Ingress runs as its new unit says
  ansible.builtin.script: renew-ingress.sh
  changed_when: false
  failed_when: false
  when: bramble_role == 'control'

# Agents since 0.3.0 do this themselves when they stop.
- name: Another board answers the lookups of pods meanwhile
  ansible.builtin.command:
    cmd: timeout 30 bramble hand-over-dns
  changed_when: false
  failed_when: false

# What comes of it is asked next. A board with a wrong clock joins only once that is set, and is not waited for.
- name: Parts run with what has changed
  ansible.builtin.shell: # noqa: command-instead-of-module
    cmd: systemctl daemon-reload; timeout 60 systemctl try-restart {{ bramble_units | join(' ') }}
  changed_when: true
  failed_when: false

- name: Parts serve again
  ansible.builtin.include_tasks: serving.yml
