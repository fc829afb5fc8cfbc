#!/bin/sh
# Installs, upgrades and removes the RPMs with a mock systemctl, and prints its calls. Must run in its
# own namespaces. $1: an empty directory, $2: the cairn RPM, $3: the cairn-cli RPM.
set -eu
folder=$1 server=$2 cli=$3
. "$(dirname -- "$0")/overlay-root.sh"
mkdir -p /run/systemd/system
rm -f /usr/bin/systemctl
cat >/usr/bin/systemctl <<'MOCK'
#!/bin/sh
case "$*" in
*ActiveState*) [ ! -e /run/activating ] || echo activating; exit 0 ;;
show*) [ ! -e /run/active ] || echo $PPID; exit 0 ;;
*is-active*) exec test -e /run/active ;;
*is-enabled*) exec test -e /run/enabled ;;
start*) touch /run/active ;;
stop*) rm -f /run/active ;;
*' enable'*) touch /run/enabled ;;
*' disable'*) rm -f /run/enabled ;;
esac
echo "systemctl $*"
MOCK
chmod 755 /usr/bin/systemctl
step() {
  echo "# $1"
  shift
  rpm --dbpath /var/rpm-test --nodeps "$@" 2>&1 | grep '^systemctl\|^cairn:\|conf\.d' || true
}

step install -i "$server"
cairn server --check-config
echo '# Mine.' >>/etc/cairn/cairn.toml
sh /usr/lib/cairn/uninstall.sh 2>&1 || true
# A reinstallation runs the same scripts with the same arguments as an upgrade.
step upgrade --reinstall "$server"
mv /run/active /run/activating
step 'upgrade during a start' --reinstall "$server"
mv /run/activating /run/active
echo 'dns.prot = 53' >/etc/cairn/conf.d/a.toml
step 'upgrade with invalid settings' --reinstall "$server"
step remove -e cairn
tail -n 1 /etc/cairn/cairn.toml
test ! -e /usr/lib/cairn
touch /usr/lib/systemd/system/cairn.service
step 'install over an unpackaged server' -i "$cli"
rm /usr/lib/systemd/system/cairn.service
step 'install the CLI' -i "$cli"
(cd /usr/lib/systemd/system && ls -d cairn*)
