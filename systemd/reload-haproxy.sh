#!/bin/sh
# Reloads the systemd unit of HAProxy, and succeeds only when HAProxy runs the new configuration.
# Otherwise it prints HAProxy's own error. The argument is the unit, by default haproxy.
#
# `systemctl reload haproxy` checks the file and sends a signal. If the master process then cannot
# bind a port, it keeps its old worker, and only the journal says so.
set -u
unit=${1:-haproxy}

list_workers() { grep -ls "^PPid:[[:space:]]*$master\$" /proc/[0-9]*/status | cut -d/ -f3; }
list_new_workers() { list_workers | grep -vxF "${old_workers:-none}"; }

# systemd shows a main PID of 0 for a misspelled unit too.
load_state=$(systemctl show --property=LoadState --value "$unit") || exit 1
if [ "$load_state" != loaded ]; then
  echo "cairn: cannot reload the unit $unit, whose state is $load_state" >&2
  exit 1
fi
master=$(systemctl show --property=MainPID --value "$unit") || exit 1
# A stopped HAProxy reads the file at its next start.
[ "$master" != 0 ] || exit 0
old_workers=$(list_workers)
started=$(date +%s)

# Without the job mode, a reload would cancel a stop that waits for the drain of cairn-register@.
if systemctl --job-mode=fail reload "$unit"; then
  # A worker may give up on a busy port after 2 s, so a new one must stay for longer than that.
  seconds_alive=0
  for _ in 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15; do
    sleep 1
    if list_new_workers >/dev/null; then seconds_alive=$((seconds_alive + 1)); else seconds_alive=0; fi
    [ $seconds_alive -lt 3 ] || exit 0
  done
fi
journalctl --unit="$unit" --since="@$started" --output=cat --no-pager | grep -F '[ALERT]' >&2
echo 'cairn: HAProxy has started no new worker, and keeps its old configuration' >&2
exit 1
