# docs/settings.md has all variables. Those that are not here take their defaults from Bramble's table of settings.

# Release to copy to /opt/bramble: a tar.gz on the machine that runs Ansible; '' when /opt/bramble is there already.
bramble_release: ''

# The control board that founds the cluster; all others find it by multicast DNS.
bramble_founder: "{{ groups['control'] | first }}"

# Seconds within which the hardware watchdog restarts this board when its systemd hangs; 0: nothing does. With it a
# StatefulSet's pod leaves a board that is lost: no other board may start it before this one has ended it for certain.
# With one control board it is 0: whenever that restarts, all such pods would end.
bramble_restart_seconds: "{{ board_restart_seconds if groups['control'] | length > 1 else 0 }}"
