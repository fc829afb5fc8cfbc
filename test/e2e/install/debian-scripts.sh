#!/bin/sh
# Runs Cairn's maintainer scripts in small packages, and prints what remains. Must run in its own
# namespaces. $1: an empty directory, $2: the checkout, $3: a scenario at the end of this file.
set -eu
folder=$1 root=$2

# build VERSION: as in the releases, the settings file is a conffile only in version 0.2.
build() {
  package="$folder/$1"
  mkdir -p "$package/DEBIAN" "$package/etc/cairn" "$package/usr/lib/cairn" "$package/usr/lib/systemd/system"
  touch "$package/usr/lib/cairn/main.js"
  cp "$root"/systemd/cairn*.service "$package/usr/lib/systemd/system/"
  echo "# settings of $1" >"$package/usr/lib/cairn/cairn.toml"
  if [ "$1" = 0.2 ]; then
    cp "$package/usr/lib/cairn/cairn.toml" "$package/etc/cairn/"
    echo /etc/cairn/cairn.toml >"$package/DEBIAN/conffiles"
  fi
  cat >"$package/DEBIAN/control" <<CONTROL
Package: cairn
Version: $1
Architecture: all
Maintainer: The Cairn project <maintainers@example.org>
Description: a trial
CONTROL
  install -m 755 "$root"/src/packaging/debian/* "$package/DEBIAN/"
  dpkg-deb --root-owner-group --build "$package" "$folder/$1.deb" >/dev/null
}
build 0.2
build 0.3
. "$(dirname -- "$0")/overlay-root.sh"

# dpkg fails if it prompts, because it has no standard input.
add() { dpkg -i "$folder/$1.deb" </dev/null >/dev/null 2>&1 || echo "cannot install $1"; }

later_install() {
  add 0.2
  sh "$root/systemd/uninstall.sh" 2>&1 || echo "refused: $?"
  echo 'port = 5353' >/etc/cairn/cairn.toml
  mkdir /var/lib/cairn
  echo 'its data' >/var/lib/cairn/data
  dpkg -r cairn >/dev/null 2>&1
  mkdir /usr/lib/cairn.new
  touch /usr/lib/cairn.new/main.js
  cp "$root"/systemd/cairn*.service "$root/systemd/cairn.toml" /usr/lib/cairn.new/
  sh "$root/systemd/swap.sh" /usr/lib/cairn.new
  dpkg -P cairn >/dev/null 2>&1 || true
  cat /etc/cairn/cairn.toml /var/lib/cairn/data
}

upgrade() {
  add 0.2
  echo 'port = 5353' >/etc/cairn/cairn.toml
  add 0.3
  cat /etc/cairn/cairn.toml
  dpkg -P cairn >/dev/null 2>&1
  add 0.3
  cat /etc/cairn/cairn.toml
}

# purge_with COMMAND...
purge_with() {
  mkdir -p /var/lib/private/cairn/backups
  ln -s private/cairn /var/lib/cairn
  (cd /var/lib/cairn && touch durable.db before-update.backup backups/daily.backup)
  chown -R 61234 /var/lib/private/cairn
  "$@" 2>&1 | sed -n 's/-[0-9]\{8\}\.....;/-DATE;/p'
  find /var/lib -maxdepth 2 -name cairn
  find /var/backups/cairn-* -type d -printf '%m %U\n' -o -printf '%f %U\n' | sort
  rm -r /var/backups/cairn-*
}

purge() {
  add 0.3
  purge_with dpkg -P cairn
  purge_with sh "$root/systemd/uninstall.sh" --purge
}

"$3"
