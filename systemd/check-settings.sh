#!/bin/sh
# Checks the settings of the running service with the version of Cairn that is next to this script.
# Upgrades run it before they stop the previous version. Succeeds if the service is not running.
set -eu
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
pid=$(systemctl show -p MainPID --value cairn.service 2>/dev/null || true)
[ "${pid:-0}" != 0 ] || exit 0

# Root can read files that the service cannot, such as a drop-in that was created with umask 077.
ids() { grep -s "^$1:" "/proc/$pid/status" | cut -f 2 | xargs | tr ' ' ,; }
gid=$(ids Gid) groups=$(ids Groups)
set -- setpriv --no-new-privs --reuid "$(ids Uid)" --regid "$gid" --groups "$gid${groups:+,$groups}"
if ! grep -qsz '^CAIRN_CONFIG=.' "/proc/$pid/environ"; then
  # If setpriv is missing or fails, no file is reported.
  # shellcheck disable=SC2016
  unreadable=$("$@" sh -c '
    for path in /etc/cairn/cairn.toml /etc/cairn/conf.d /etc/cairn/conf.d/*.toml; do
      [ ! -e "$path" ] || [ -r "$path" ] || echo "$path"
    done' 2>/dev/null || true)
  if [ -n "$unreadable" ]; then
    printf '%s\n' "$unreadable" | sed "s/\$/: the service's user cannot read it/" >&2
    exit 78
  fi
fi

# Only the service's mounts let its user reach the data directory, which holds keys and secrets.
# That user gets no access to root's terminal. If the mounts cannot be entered, root checks.
set -- setsid --wait nsenter --target "$pid" --mount --wd "$@"
env -i PATH="$PATH" "$@" "$here/cairn" version </dev/null >/dev/null 2>&1 || set --

# Use the service's working directory and variables, because a drop-in may hold further settings.
cd /var/lib/cairn 2>/dev/null || cd /
status=0
# The service can rewrite its environment, and `env` would run an entry without `=` as a program.
# shellcheck disable=SC2016
output=$(grep -sz '^CAIRN_[A-Z0-9_]*=' "/proc/$pid/environ" |
  xargs -0 env -i PATH="$PATH" "$@" sh -c 'exec env "$@" "$0" server --check-config' "$here/cairn" 2>&1 >/dev/null) || status=$?
[ -z "$output" ] || printf '%s\n' "$output" >&2
exit $status
