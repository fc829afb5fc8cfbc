#!/bin/sh
# Runs check-settings.sh against a mock service with an unprivileged user, and prints the results.
# Must run in its own namespaces. $1: an empty directory, $2: the checkout.
set -eu
folder=$1 root=$2
. "$(dirname -- "$0")/overlay-root.sh"
mkdir -p "$folder/bin" /etc/cairn/conf.d
chmod -R 755 /etc/cairn
cp "$root/systemd/check-settings.sh" "$folder/"
# shellcheck disable=SC2016
printf '#!/bin/sh\necho "cairn $* with $CAIRN_DNS_PORT" >&2\n' >"$folder/cairn"

mkfifo "$folder/started"
CAIRN_DNS_PORT=5300 setpriv --reuid 61234 --regid 61234 --groups 61235,61236 \
  sh -c 'echo; exec sleep 60' >"$folder/started" 2>&1 &
service=$!
trap 'kill $service' EXIT
read -r _ <"$folder/started"
printf '#!/bin/sh\necho %s\n' $service >"$folder/bin/systemctl"
chmod 755 "$folder/cairn" "$folder/bin/systemctl"

check() {
  echo "# $1"
  PATH="$folder/bin:$PATH" sh "$folder/check-settings.sh" 2>&1 || echo "exit $?"
}
check 'no files'
install -m 600 /dev/null '/etc/cairn/conf.d/my dns.toml'
check 'only root can read a drop-in'
install -m 640 -g 61236 /dev/null '/etc/cairn/conf.d/my dns.toml'
check 'a group of the service can read it'
chmod 700 /etc/cairn/conf.d
check 'only root can read conf.d'

tar -czf "$folder/tree.tgz" -C "$folder" cairn check-settings.sh
mkdir /usr/lib/cairn
touch /usr/lib/cairn/node
deploy() {
  echo "# deploy: $1"
  PATH="$folder/bin:$PATH" sh "$root/systemd/deploy.sh" put "$(sha256sum <"$folder/tree.tgz" | cut -c 1-64)" \
    <"$folder/tree.tgz" 2>&1 || echo "exit $?"
}
deploy 'only root can read conf.d'
chmod 755 /etc/cairn/conf.d
deploy 'the service can read it'

# The check runs as the service's user, also for the tree of a rollback.
install -m 600 /dev/null /etc/cairn/server.key
install -d -m 755 /usr/lib/cairn.old
# shellcheck disable=SC2016
printf '#!/bin/sh\n[ "$1" = version ] || cat /etc/cairn/server.key\n' >/usr/lib/cairn.old/cairn
chmod 755 /usr/lib/cairn.old/cairn
for owner in 0 61234; do
  echo "# rollback: the key belongs to $owner"
  chown $owner /etc/cairn/server.key
  PATH="$folder/bin:$PATH" sh "$root/systemd/deploy.sh" check_back <"$folder/check-settings.sh" || echo "exit $?"
done
