#!/bin/sh
# Removes a package that has Cairn's maintainer scripts, installs Cairn from a checkout, purges the package
# and prints what remains. Must run in its own namespaces. $1: an empty directory, $2: the checkout.
set -eu
folder=$1 root=$2
package="$folder/package"
mkdir -p "$package/DEBIAN" "$package/etc/cairn" "$package/usr/lib/cairn" "$package/usr/lib/systemd/system"
touch "$package/usr/lib/cairn/main.js"
cp "$root"/systemd/cairn*.service "$package/usr/lib/systemd/system/"
echo 'port = 53' >"$package/etc/cairn/cairn.toml"
echo /etc/cairn/cairn.toml >"$package/DEBIAN/conffiles"
cat >"$package/DEBIAN/control" <<'CONTROL'
Package: cairn
Version: 0.1
Architecture: all
Maintainer: The Cairn project <cairn@localhost>
Description: a trial
CONTROL
for script in preinst postinst prerm postrm; do
  install -m 755 "$root/src/packaging/debian/$script" "$package/DEBIAN/"
done
dpkg-deb --root-owner-group --build "$package" "$folder/cairn.deb" >/dev/null

# From here on, writes do not reach the host's files.
mkdir "$folder/disk"
mount -t tmpfs tmpfs "$folder/disk"
for path in /usr /etc /var; do
  mkdir -p "$folder/disk$path.upper" "$folder/disk$path.work"
  mount -t overlay overlay -o "lowerdir=$path,upperdir=$folder/disk$path.upper,workdir=$folder/disk$path.work" $path
done
mount -t tmpfs tmpfs /run
rm -rf /usr/lib/cairn /etc/cairn /var/lib/cairn

dpkg -i "$folder/cairn.deb" >/dev/null 2>&1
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
cat /etc/cairn/cairn.toml /var/lib/cairn/data 2>&1
