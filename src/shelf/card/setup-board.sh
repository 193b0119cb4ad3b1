#!/bin/sh
# Makes a board of a new card. `bramble image` puts this on the card's boot partition, where the kernel's command line has
# systemd run it in place of the usual start until all is done; then the board starts as the playbook would have left it.
# The power may go at any point: the next start begins again, and what is done already stays.
set -eu
boot=/boot/firmware card=/boot/firmware/bramble work=/var/tmp/bramble-setup log=/var/log/bramble-setup.log
once=/etc/systemd/system/bramble-join.service.d

say() {
  echo "bramble: $*" | tee /dev/console 2>/dev/null || true
}

# A board without a battery is behind by how long its system's image is old: the cluster's keys are younger.
set_clock() {
  made=$(cat "$card/made")
  [ "$(date +%s)" -ge "$made" ] || date --set "@$made"
  mkdir -p /var/lib/systemd/timesync
  touch /var/lib/systemd/timesync/clock # where systemd-timesyncd begins
}

# For systems without cloud-init, which does this elsewhere.
make_user() {
  name=$(cat "$card/name") user=$(cat "$card/user")
  echo "$name" >/etc/hostname
  hostname "$name"
  sed -i '/^127\.0\.1\.1\s/d' /etc/hosts
  echo "127.0.1.1 $name" >>/etc/hosts
  [ ! -e "$card/timezone" ] || ln -sfn "/usr/share/zoneinfo/$(cat "$card/timezone")" /etc/localtime
  # Raspberry Pi OS has a user already, whom it would rename when somebody at its keyboard says how.
  if [ -x /usr/lib/userconf-pi/userconf ]; then
    /usr/lib/userconf-pi/userconf "$user" '*'
  elif ! id "$user"; then
    useradd --create-home --shell /bin/bash "$user"
  fi
  home=$(getent passwd "$user" | cut -d : -f 6)
  install -d -o "$user" -m 700 "$home/.ssh"
  install -o "$user" -m 600 "$card/authorized_keys" "$home/.ssh/authorized_keys"
  mkdir -p /etc/sudoers.d
  echo "$user ALL=(ALL) NOPASSWD:ALL" >/etc/sudoers.d/010_bramble
  chmod 440 /etc/sudoers.d/010_bramble
  for file in "$card"/*.nmconnection; do
    [ ! -s "$file" ] || install -D -m 600 -t /etc/NetworkManager/system-connections "$file"
  done
}

# An image that was built without a country starts with its radio blocked, and NetworkManager restores that at each start.
unblock_wifi() {
  mkdir -p /var/lib/NetworkManager
  printf '[main]\nWirelessEnabled=true\n' >/var/lib/NetworkManager/NetworkManager.state
  for file in /var/lib/systemd/rfkill/*:wlan; do
    [ ! -e "$file" ] || echo 0 >"$file"
  done
  # systemd-rfkill saves the radio's present state at the end of this start.
  rfkill unblock wifi || true
}

# Only the card's packages: whatever else the system knows may be out of reach.
use_packages() {
  mkdir -p "$work/lists/partial"
  echo "deb [trusted=yes] file:$card/packages ./" >"$work/sources.list"
  cat >"$work/apt.conf" <<END
APT::Sandbox::User "root";
Acquire::Languages "none";
Dir::State::lists "$work/lists";
Dir::Etc::sourcelist "$work/sources.list";
Dir::Etc::sourceparts "-";
END
  export APT_CONFIG="$work/apt.conf" DEBIAN_FRONTEND=noninteractive
  # What was begun when the power went.
  dpkg --configure -a || true
  apt-get --quiet update
  apt-get --quiet --yes --fix-broken --no-install-recommends install python3
}

# It is needed once: unpacked aside, it takes no time to install and leaves nothing behind.
unpack_ansible() {
  for name in ansible-core python-apt-common libffi8 libyaml-0-2; do
    dpkg-deb --extract "$card/packages/$name.deb" "$work"
  done
  for file in "$card"/packages/python3-*.deb; do
    [ "$file" = "$card/packages/python3-minimal.deb" ] || dpkg-deb --extract "$file" "$work"
  done
  PYTHONPATH=$work/usr/lib/python3/dist-packages
  LD_LIBRARY_PATH=$(echo "$work"/usr/lib/*-linux-gnu*)
  export PYTHONPATH LD_LIBRARY_PATH
  tar -xzf "$card/release.tar.gz" -C "$work" ./ansible
}

run_playbook() {
  # The file that the playbook finds a board's token in, and on the founder what the cluster begins with.
  install -D -m 600 "$card/keys/config.yaml" /etc/bramble/config.yaml
  chmod 700 /etc/bramble
  if [ -d "$card/keys/founder" ]; then
    mkdir -p -m 700 /var/lib/bramble
    cp -r "$card/keys/founder/." /var/lib/bramble/
    chmod -R go= /var/lib/bramble
  fi
  # Once the board has joined, its certificate speaks for it, and the token goes from the card.
  mkdir -p "$once"
  cat >"$once/forget-token.conf" <<END
[Service]
ExecStartPost=-+/bin/sh -c "sed -i /^token:/d /etc/bramble/config.yaml && rm -r $once"
END
  export HOME=/root LC_ALL=C.UTF-8 ANSIBLE_CONFIG="$work/ansible/ansible.cfg"
  "$work/usr/bin/ansible-playbook" --inventory "$card/inventory.json" --limit "$(cat "$card/name")" --connection local \
    "$work/ansible/site.yml"
}

# All that was for this start goes from the card, keys first: renamed, so that they are never taken for whole again.
clean_card() {
  [ ! -d "$card/keys" ] || mv "$card/keys" "$card/used"
  sync
  [ ! -d "$card/used" ] || find "$card/used" -type f -exec shred --iterations=0 --zero --remove '{}' +
  find "$card" -mindepth 1 -maxdepth 1 ! -name setup-board.sh -exec rm -r '{}' +
  rm -f "$boot/bramble-error.txt"
  sync
  # In place and as long as before: one sector is written, wholly or not at all.
  line=$(head -n 1 "$boot/cmdline.txt")
  rest=$(echo "$line" | sed 's/ systemd\.\(run\|unit\)[^ ]*//g')
  printf '%-*s' "${#line}" "$rest" | dd of="$boot/cmdline.txt" conv=notrunc,fsync status=none
  rm -r "$card"
  sync
}

setup() {
  rm -rf "$work"
  mkdir -p "$work"
  if [ -d "$card/keys" ]; then
    set_clock
    if sh "$card/root-quotas.sh" arrange; then
      say 'preparing the card for volumes: starting again'
      return
    fi
    say 'setting up this board: some minutes, then it starts again by itself'
    [ ! -e "$card/user" ] || make_user
    [ ! -e "$card/wifi-country" ] || unblock_wifi
    systemctl enable ssh
    use_packages
    unpack_ansible
    say 'running the playbook'
    run_playbook
  fi
  rm -rf "$work"
  clean_card
  say 'done: starting again'
}

case ${1:-} in
setup) setup ;;
*)
  until sh "$0" setup >>"$log" 2>&1; do
    say "this did not work, and is tried again every minute; why: $boot/bramble-error.txt"
    tail -n 60 "$log" >"$boot/bramble-error.txt" || true
    sync
    # Somebody may want to log in and look.
    systemctl --no-block start multi-user.target
    sleep 60
  done
  ;;
esac
