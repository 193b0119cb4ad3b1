bramble_role: "{{ 'control' if 'control' in group_names else 'worker' }}"
bramble_units: >-
  {{ ['bramble-join.service', 'bramble-agent.service']
     + (['bramble-store.service', 'bramble-server.service'] if bramble_role == 'control' else []) }}
bramble_release_path: "{{ bramble_release if bramble_release is abs else playbook_dir ~ '/' ~ bramble_release }}"
bramble_release_dir: '/opt/bramble-{{ bramble_release_file.stat.checksum[:12] }}'
bramble_program_dir: "{{ bramble_release_dir if bramble_release != '' else '/opt/bramble' }}"
# The variables of settings that this board has. `npm run reference` writes the list from the table of settings.
bramble_set: "{{ query('ansible.builtin.varnames', '^bramble_') | intersect(lookup('ansible.builtin.file', 'variables.txt').split()) }}"
bramble_files: '{{ bramble_configured.stdout | from_json }}'
# As Node names it; board_architecture is of the role before.
bramble_arch: "{{ {'amd64': 'x64'}.get(board_architecture.stdout, board_architecture.stdout) }}"
# Control boards that have the cluster's keys, and those that could not be asked.
bramble_members: >-
  {{ bramble_authorities.results | selectattr('stat', 'defined') | selectattr('stat.exists') | map(attribute='item') | list }}
bramble_silent: "{{ bramble_authorities.results | rejectattr('stat', 'defined') | map(attribute='item') | list }}"
bramble_giver: '{{ bramble_members | first | default(bramble_founder) }}'
# Read for all boards when one of them has none. The second part of a token says which cluster it is of.
bramble_fresh_token: >-
  {{ (bramble_tokens_file.content | b64decode | from_json)[bramble_role] if bramble_tokens_file is defined
     else bramble_own_token.stdout }}
bramble_token: >-
  {{ bramble_own_token.stdout if bramble_own_token.stdout.split('.')[1:2] == bramble_fresh_token.split('.')[1:2]
     else bramble_fresh_token }}
# Whether the board's parts have started since it was switched on.
bramble_serves: '{{ bramble_started.stdout | int > 0 }}'
# Whether the board's parts run, or start for the first time, with what the inventory and the release say.
bramble_is_current: >-
  {{ not bramble_serves | bool or (bramble_newer.stdout == ''
     and not (bramble_linked is changed or bramble_command is changed or bramble_config is changed)) }}
