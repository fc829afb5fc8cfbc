#!/bin/sh
# Checks the settings of the running service with the version of Cairn that is next to this script.
# Upgrades run it before they stop the previous version. Succeeds if the service is not running.
set -eu
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
pid=$(systemctl show -p MainPID --value cairn.service 2>/dev/null || true)
[ "${pid:-0}" != 0 ] || exit 0
# Use the service's working directory and variables, because a drop-in may hold further settings.
cd /var/lib/cairn 2>/dev/null || cd /
# shellcheck disable=SC2016
grep -sz '^CAIRN_' "/proc/$pid/environ" |
  xargs -0 sh -c 'exec env -i PATH="$PATH" "$@" "$0" server --check-config' "$here/cairn" >/dev/null
