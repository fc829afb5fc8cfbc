#!/bin/sh
# Installs each package on a minimal Debian, in an empty directory. Reports the seconds from the first
# command to the first DNS response, and the disk usage.
#   fresh-packages.sh FOLDER PACKAGES [RELEASE]    PACKAGES: made by src/packaging/packages.sh;
#                                                  FOLDER and RELEASE as in fresh-machine.sh
# Requires dig and everything that fresh-machine.sh requires.
set -eu
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
folder=$1
packages=$2
rm -f "$folder/leader"
sh "$here/fresh-machine.sh" "$folder" "$here/../../.." "${3:-bookworm}" &
machine=$!
trap 'kill $machine; wait $machine || true' EXIT
trap 'exit 1' INT TERM
until [ -e "$folder/leader" ]; do
  kill -0 $machine
  sleep 0.2
done
leader=$(cat "$folder/leader")
in_machine() { nsenter -t "$leader" -a -r -w "$@"; }
mkdir "$folder/root/srv/packages"
cp "$packages"/* "$folder/root/srv/packages/"

used_mb() { in_machine df -m --output=used / | tail -n 1; }
answers() { nsenter -t "$leader" -n dig +short +time=1 +tries=1 @127.0.0.1 -p "$1" nacos SOA | grep -q '^[^;]'; }

# try NAME PORT COMMANDS: runs the commands in order as a user, then waits for DNS on PORT.
tries=0
try() {
  tries=$((tries + 1))
  unit=trial-$tries
  in_machine runuser -l ops -c 'rm -rf .npm .cache trial; mkdir trial'
  before=$(used_mb)
  began=$(date +%s%N)
  in_machine systemd-run --quiet --unit=$unit --uid=ops -p RuntimeMaxSec=600 -p TimeoutStopSec=2 \
    bash -lc "cd ~/trial; $3"
  until answers "$2"; do
    if in_machine systemctl --quiet is-failed $unit; then
      in_machine journalctl -u $unit -n 20 --no-pager -o cat
      exit 1
    fi
    sleep 0.1
  done
  took=$((($(date +%s%N) - began) / 100000000))
  echo "$1: $((took / 10)).$((took % 10)) s, $(($(used_mb) - before)) MB"
  in_machine systemctl --quiet stop $unit 2>/dev/null || true
}

in_machine sudo apt-get -qq update
try 'package of Debian' 53 'sudo apt install /srv/packages/cairn_*_amd64.deb'
in_machine sudo apt-get -qq purge -y cairn >/dev/null
in_machine sudo apt-get -qq install --no-install-recommends npm git >/dev/null
try 'package for npm' 5300 'npm install /srv/packages/cairn-*.tgz && npx cairn'
try 'package for npm, -g' 5300 'sudo npm install -g /srv/packages/cairn-*.tgz && cairn'
in_machine sudo npm uninstall -g cairn
try 'git address' 5300 'npm install git+file:///srv/cairn.git && npx cairn'
in_machine runuser -l ops -c 'rm -rf trial/node_modules'
try 'git address, -g' 5300 'npm pack git+file:///srv/cairn.git && sudo npm install -g ./cairn-*.tgz && cairn'
