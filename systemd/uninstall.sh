#!/bin/sh
# Stops Cairn and removes the files that install.sh installed. Settings and data are kept unless
# --purge is set. Run it as root. DESTDIR=/dir uninstalls from below that directory.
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
for package in cairn cairn-cli; do
  if [ -z "$to" ] && dpkg-query -W -f='${db:Status-Status}' $package 2>/dev/null | grep -qx installed; then
    echo "cairn: Cairn is installed as a Debian package; run: apt remove $package" >&2
    exit 69
  fi
  # Only the RPM creates this directory.
  if [ -d "$to/usr/share/licenses/$package" ]; then
    echo "cairn: Cairn is installed as an RPM; run: dnf remove $package" >&2
    exit 69
  fi
done
# Copies the backups in the data directory to /var/backups, because there may be no others.
# The Debian package's postrm has the same function.
keep_backups() {
  data=$(readlink -f "$to/var/lib/cairn" || true)
  [ -d "$data" ] || data="$to/var/lib/private/cairn"
  [ -d "$data" ] && [ -n "$(find "$data" -type f -name '*.backup')" ] || return 0
  mkdir -p "$to/var/backups"
  kept=$(mktemp -d "$to/var/backups/cairn-$(date +%Y%m%d).XXXX")
  find "$data" -type f -name '*.backup' -exec install -p -m 600 --backup=numbered -t "$kept" {} +
  echo "cairn: moved the backups to $kept; they contain configs and password hashes" >&2
}
has_systemd() { [ -z "$to" ] && [ -d /run/systemd/system ]; }
units='cairn.service cairn-etcd.service'

# shellcheck disable=SC2086
if has_systemd; then systemctl disable --now --quiet $units 2>/dev/null || true; fi
rm -rf "$to"/usr/lib/cairn "$to"/usr/lib/cairn.* "$to/usr/bin/cairn" "$to/usr/share/bash-completion/completions/cairn"
rm -rf "$to/usr/share/man/man1/cairn.1.gz" "$to/usr/share/doc/cairn"
for unit in $units cairn-keepalived.service cairn-config@.service cairn-nginx.service cairn-register@.service; do rm -f "$to/usr/lib/systemd/system/$unit"; done
rm -rf "$to/var/cache/cairn" "$to/var/cache/private/cairn"
if has_systemd; then systemctl daemon-reload; fi

if [ "$*" = --purge ]; then
  keep_backups
  rm -rf "$to/etc/cairn" "$to/var/lib/cairn" "$to/var/lib/private/cairn"
  rm -f "$to"/etc/systemd/system/*.wants/cairn-register@* "$to"/etc/systemd/system/*.wants/cairn-config@*
  rm -f "$to"/etc/systemd/system/*.wants/cairn-nginx.service
  echo 'Removed Cairn, its settings and its data.'
else
  echo 'Removed Cairn. Settings remain in /etc/cairn, and data in /var/lib/private/cairn.'
fi
