#!/bin/sh
# Installs each file of a release on a minimal Debian that has no network, and looks up a service and a record.
# Only the installations with npm use this host's network. Reports the seconds from the first command
# to the first answer, and the disk usage.
#   fresh-packages.sh CLONE PACKAGES BASE
# PACKAGES is the output of src/packaging/packages.sh. See ../README.md.
set -eu
project=$1
packages=$2
folder=$(mktemp -d)
root="$folder/root"
unset TMPDIR

cp -a "$3" "$root"
cp -R "$packages" "$root/srv/packages"
git clone -q --bare --no-hardlinks "$project" "$root/srv/cairn.git"
chroot "$root" sh -ec 'useradd -m -s /bin/bash ops; useradd -m -s /bin/bash guest
  chown -R ops /srv/cairn.git'
echo "127.0.0.1 localhost cairn-fresh" >"$root/etc/hosts"
echo cairn-fresh >"$root/etc/hostname"
printf 'ops ALL=(ALL) NOPASSWD: ALL\nDefaults env_keep += "NODE_EXTRA_CA_CERTS DEBIAN_FRONTEND"\n' \
  >"$root/etc/sudoers.d/ops"
echo 'export DEBIAN_FRONTEND=noninteractive NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt' \
  >>"$root/home/ops/.profile"

unified=$([ -e /sys/fs/cgroup/cgroup.controllers ] && echo 1 || echo 0)
# Debian 13 uses the legacy cgroup hierarchy only on request.
SYSTEMD_NSPAWN_UNIFIED_HIERARCHY=$unified systemd-nspawn --quiet --boot --directory="$root" \
  --machine=cairn-fresh-$$ --private-network --register=no --keep-unit --resolv-conf=off \
  --timezone=off SYSTEMD_CGROUP_ENABLE_LEGACY_FORCE=1 </dev/null >"$folder/boot.log" 2>&1 &
nspawn=$!
trap 'kill $nspawn; wait $nspawn || true' EXIT
trap 'exit 1' INT TERM
leader=
# A setup process runs before init.
until [ -n "$leader" ] && grep -qsx systemd "/proc/$leader/comm"; do
  sleep 0.1
  leader=$(cut -d' ' -f1 "/proc/$nspawn/task/$nspawn/children")
done
offline() { nsenter -t "$leader" -a -r -w "$@"; }
online() { nsenter -t "$leader" -m -p -u -r -w "$@"; }
until offline systemctl is-active -q multi-user.target 2>/dev/null; do sleep 0.2; done

used_mb() { du -smx "$root" 2>/dev/null | cut -f1; }
lookup() { nsenter -t "$leader" -n dig +short +time=1 +tries=1 @127.0.0.1 -p "$@"; }
answers() { lookup "$1" nacos SOA | grep -q '^[^;]'; }

# expect PORT NAME ADDRESS: waits up to 20 s for that answer.
expect() {
  for _ in $(seq 100); do
    [ "$(lookup "$1" "$2")" != "$3" ] || return 0
    sleep 0.2
  done
  echo "$2 is not $3"
  exit 1
}

# try NAME USER offline|online INSTALL START PORT [COMMAND]: runs INSTALL as the user, then runs START
# without a network, and waits for DNS on PORT. COMMAND is Cairn's command, if START is not.
tries=0
try() {
  tries=$((tries + 1))
  unit=trial-$tries
  offline runuser -l "$2" -c 'rm -rf .npm .cache trial; mkdir trial'
  before=$(used_mb)
  began=$(date +%s%N)
  "$3" runuser -l "$2" -c "cd trial && $4" >"$folder/$unit.log" 2>&1 || {
    cat "$folder/$unit.log"
    exit 1
  }
  offline systemd-run --quiet --unit=$unit --uid="$2" -p RuntimeMaxSec=600 -p TimeoutStopSec=2 \
    bash -lc "cd ~/trial; $5"
  until answers "$6"; do
    if ! offline systemctl --quiet is-active $unit; then
      offline journalctl -u $unit -u cairn -n 20 --no-pager -o cat
      exit 1
    fi
    sleep 0.1
  done
  took=$((($(date +%s%N) - began) / 100000000))
  echo "$1: $((took / 10)).$((took % 10)) s, $(($(used_mb) - before)) MB"
  # The instance is the server's own port, so that it passes its check.
  offline runuser -l "$2" -c "cd trial && ${7:-$5} health --wait 60 &&
    ${7:-$5} instance add $unit 127.0.0.1:8848 &&
    ${7:-$5} record add $unit.corp.example 192.0.2.7" >/dev/null
  expect "$6" $unit.nacos 127.0.0.1
  expect "$6" $unit.corp.example 192.0.2.7
  offline systemctl --quiet stop $unit
}

offline sh -ec 'echo "Debian $(cat /etc/debian_version)"; cd /srv/packages; sha256sum --quiet -c SHA256SUMS
  if command -v npm || command -v node || ls /usr/lib/*/libatomic* 2>/dev/null; then echo "not a bare system"; exit 1; fi'
try tarball guest offline "tar -xzf /srv/packages/cairn-*-linux-$(uname -m).tar.gz" './cairn-*/cairn' 5300
try 'Debian package' ops offline "sudo apt install -y /srv/packages/cairn_*_$(dpkg --print-architecture).deb" \
  'sleep infinity' 53 'sudo cairn'
offline apt-get -qq purge -y cairn >/dev/null

# The settings that this host's network requires.
cp --remove-destination /etc/resolv.conf "$root/etc/resolv.conf"
mkdir -p "$root/usr/local/share"
cp -R /usr/local/share/ca-certificates "$root/usr/local/share/"
online env DEBIAN_FRONTEND=noninteractive sh -ec 'apt-get -qq update
  apt-get -qq install -y --no-install-recommends ca-certificates npm git' >"$folder/npm.log" 2>&1
# The first command fetches libatomic if the system lacks it.
try 'npm package' ops online 'npm install /srv/packages/cairn-*.tgz && npx cairn version' 'npx cairn' 5300
try 'npm package, -g' ops online 'sudo npm install -g /srv/packages/cairn-*.tgz && cairn version' cairn 5300
offline npm uninstall -g --silent cairn
# While npm prepares a git URL, it runs the install script of ssh2 with the pinned Node.
online apt-get -qq install -y libatomic1 >>"$folder/npm.log" 2>&1
try 'git URL' ops online 'npm install git+file:///srv/cairn.git && npx cairn version' 'npx cairn' 5300
try 'git URL, -g' ops online \
  'npm pack git+file:///srv/cairn.git && sudo npm install -g ./cairn-*.tgz && cairn version' cairn 5300
