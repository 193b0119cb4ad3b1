#!/bin/sh
# Puts a board on trial with another release or other settings, and takes it back unless the trial is confirmed. The release that
# works copies this file to /var/lib/bramble/upgrade first, so the way back needs only sh and systemd.
#   trial.sh begin ID SECONDS RELEASE   run /opt/RELEASE with upgrade/next.yaml as config.yaml; go back after SECONDS
#   trial.sh confirm ID [keep]          stay; `keep` remembers the release before for `bramble upgrade --back`
#   trial.sh back [REASON]              go back now
# The folder upgrade/trial marks a trial and holds the way back. A board that starts with it goes back before any part runs.
set -eu
root=${BRAMBLE_ROOT:-}
home=$root/var/lib/bramble/upgrade config=$root/etc/bramble/config.yaml units=$root/etc/systemd/system
trial=$home/trial

# Each step is a rename, synced before the next: the power may go anywhere.
use() {
  cp "$2" "$config.trial"
  ln -sfn "$1" "$root/opt/.bramble-link"
  sync "$config.trial"
  [ "$(readlink "$root/opt/bramble")" = "$1" ] || rm -rf "$root/var/cache/bramble"
  mv "$config.trial" "$config"
  mv --no-target-directory "$root/opt/.bramble-link" "$root/opt/bramble"
  sync "$root/opt" "$root/etc/bramble"
  systemctl daemon-reload
}

# Pods belong to containerd, and run on.
restart_parts() {
  parts=
  for part in join store server agent; do
    [ ! -L "$units/bramble-$part.service" ] || parts="$parts bramble-$part.service"
  done
  # shellcheck disable=SC2086
  systemctl stop $parts || true
  # shellcheck disable=SC2086
  systemctl start --no-block $parts
}

end_trial() {
  rm -rf "$trial.ended"
  mv "$trial" "$trial.ended"
  sync "$home"
  rm -r "$trial.ended"
}

stop_timer() {
  systemctl stop bramble-trial-end.timer 2>/dev/null || true
}

install_boot_unit() {
  cat >"$units/bramble-trial.service" <<END
[Unit]
Description=Bramble: undo a change that was on trial when the board went down
ConditionPathExists=$trial
Before=bramble-join.service

[Service]
Type=oneshot
ExecStart=/bin/sh $home/trial.sh boot
END
  mkdir -p "$units/multi-user.target.wants"
  ln -sfn ../bramble-trial.service "$units/multi-user.target.wants/"
  sync "$units/bramble-trial.service" "$units" "$units/multi-user.target.wants"
}

begin() {
  [ ! -e "$trial" ] || { echo 'another change is on trial' >&2 && exit 1; }
  install_boot_unit
  stop_timer
  systemd-run --quiet --collect --unit=bramble-trial-end --on-active="$2" --timer-property=AccuracySec=1s \
    --timer-property=RemainAfterElapse=no /bin/sh "$home/trial.sh" back "it was not confirmed healthy within $2 s"
  rm -rf "$trial.new"
  mkdir "$trial.new"
  echo "$1" >"$trial.new/id"
  date +%s >"$trial.new/since"
  readlink "$root/opt/bramble" >"$trial.new/release"
  echo "$root/opt/$3" >"$trial.new/next-release"
  cp "$config" "$trial.new/config.yaml"
  mv "$home/next.yaml" "$trial.new/next.yaml"
  sync "$trial.new"/* "$trial.new"
  mv "$trial.new" "$trial"
  sync "$home"
  # In a unit of its own: the agent that called is about to be stopped, with all its children.
  systemd-run --quiet --collect --no-block /bin/sh "$home/trial.sh" switch
}

confirm() {
  [ -e "$trial/switched" ] && [ "$(cat "$trial/id")" = "$1" ] || { echo 'the trial has ended' >&2 && exit 1; }
  if ! cmp -s "$trial/release" "$trial/next-release"; then
    if [ "${2:-}" = keep ]; then cp "$trial/release" "$home/previous"; else : >"$home/previous"; fi
    sync "$home/previous"
  fi
  end_trial
  stop_timer
}

journal() {
  journalctl --quiet --no-pager --output=cat --since="@$(cat "$trial/since")" --unit='bramble-*'
}

undo() {
  use "$(cat "$trial/release")" "$trial/config.yaml"
  {
    cat "$trial/id"
    echo "$1"
    journal | grep -iE 'error|fail' | grep -v '^bramble-[^ ]*: \|"level":"\?\(warn\|info\|debug\)' | cut -c 1-300 | uniq | tail -n 3
    # A part may end without a word.
    journal | grep '^bramble-[^ ]*: Main process exited' | sort -u | head -n 4
  } >"$home/undone" 2>/dev/null || true
  end_trial
  stop_timer
}

umask 077
exec 9>"$home/lock"
flock 9
step=$1
shift
case $step in
begin | confirm) "$step" "$@" ;;
switch)
  [ -e "$trial" ] || exit 0
  use "$(cat "$trial/next-release")" "$trial/next.yaml"
  restart_parts
  : >"$trial/switched"
  ;;
back)
  [ -e "$trial" ] || exit 0
  undo "${1:-it was taken back by hand}"
  restart_parts
  ;;
boot) [ ! -e "$trial" ] || undo 'the board lost power or restarted during the trial' ;;
*) echo "trial.sh: there is no step $step" >&2 && exit 1 ;;
esac
