#!/bin/sh
# Stops Cairn and removes what install.sh has installed. Settings and data stay; with --purge they are
# removed, too. Run it as root. DESTDIR=/folder removes it from below that folder.
set -eu
to=${DESTDIR:-}
case "$*" in
'' | --purge) ;;
*)
  echo 'usage: sh systemd/uninstall.sh [--purge]' >&2
  exit 2
  ;;
esac
if [ -z "$to" ] && [ "$(id -u)" != 0 ]; then
  echo 'cairn: run this as root: sudo sh systemd/uninstall.sh' >&2
  exit 77
fi
if [ -z "$to" ] && dpkg-query -W -f='${db:Status-Status}' cairn 2>/dev/null | grep -qx installed; then
  echo 'cairn: a package of Debian has installed Cairn; type: apt remove cairn' >&2
  exit 69
fi
has_systemd() { [ -z "$to" ] && [ -d /run/systemd/system ]; }
units='cairn.service cairn-etcd.service'

# shellcheck disable=SC2086
if has_systemd; then systemctl disable --now --quiet $units 2>/dev/null || true; fi
rm -rf "$to"/usr/lib/cairn "$to"/usr/lib/cairn.* "$to/usr/bin/cairn" "$to/usr/share/bash-completion/completions/cairn"
rm -rf "$to/usr/share/man/man1/cairn.1.gz" "$to/usr/share/doc/cairn"
for unit in $units; do rm -f "$to/usr/lib/systemd/system/$unit"; done
rm -rf "$to/var/cache/cairn" "$to/var/cache/private/cairn"
if has_systemd; then systemctl daemon-reload; fi

if [ "$*" = --purge ]; then
  rm -rf "$to/etc/cairn" "$to/var/lib/cairn" "$to/var/lib/private/cairn"
  echo 'Cairn, its settings and its data are removed.'
else
  echo 'Cairn is removed. Its settings are still in /etc/cairn, its data in /var/lib/private/cairn.'
fi
