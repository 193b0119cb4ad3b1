#!/bin/sh
# The HAProxy of release 0.2.0 lacks the socket that later ones need, and must start anew for it. A second HAProxy shares its
# ports meanwhile, so that no request fails.
set -eu
unit=bramble-ingress.service socket=/run/bramble-ingress/master.sock
systemctl --quiet is-active $unit && [ ! -e $socket ] && grep -q $socket /opt/bramble/systemd/$unit || exit 0
systemctl daemon-reload
systemd-run --quiet --collect --unit=bramble-ingress-meanwhile --service-type=notify --property=RuntimeMaxSec=90 \
  /usr/sbin/haproxy -Ws -f /run/bramble/ingress/current/haproxy.cfg
# At USR1 HAProxy finishes its requests and ends; the unit then restarts.
systemctl kill --kill-who=main --signal=USR1 $unit
timeout 30 sh -c "until [ -e $socket ] && systemctl --quiet is-active $unit; do sleep 0.2; done" || systemctl restart $unit
systemctl kill --kill-who=main --signal=USR1 bramble-ingress-meanwhile
