#!/bin/sh
# Verifies the README on a fresh clone in a Debian with its own Node and npm, as an unprivileged
# user: `npm start` serves and `npm test` passes. Then starts again with the pinned Node first in
# PATH. Needs network access for packages. See ../trials/README.md.
#   fresh-clone.sh CLONE BASE [TEST...]
set -eu
project=$1
base=$2
shift 2
work=$(mktemp -d)
root="$work/root"
clean() {
  # Processes left by a failed run would keep the mounts busy.
  for one in /proc/[0-9]*; do
    [ "$(readlink "$one/root")" != "$root" ] || kill -KILL "${one#/proc/}" 2>/dev/null || true
  done
  for one in proc dev; do ! mountpoint -q "$root/$one" || umount -l "$root/$one"; done
  rm -rf --one-file-system "$work"
}
trap clean EXIT
trap 'exit 1' INT TERM

cp -a "$base" "$root"
# The settings that this host's network requires.
cp /etc/resolv.conf /etc/hosts "$root/etc/"
cp -L /etc/ssl/certs/ca-certificates.crt "$root/etc/ssl/certs/"
chroot "$root" useradd --create-home --uid 12345 tester
mount --rbind --make-rslave /dev "$root/dev"
mount -t proc proc "$root/proc"
git clone -q --no-hardlinks "$project" "$root/home/tester/cairn"
chown -R 12345:12345 "$root/home/tester"

cat >"$root/tmp/try.sh" <<'TRY'
set -eu
cd ~/cairn
echo "== node $(node -v), npm $(npm -v), user $(id -un)"
: >/tmp/start.log
npm start -- --http.port=0 --dns.port=0 >/tmp/start.log 2>&1 &
started=$(date +%s)
# Installing packages is slow on a busy host, so the elapsed time is printed.
until grep -q readyz /tmp/start.log; do
  [ $(($(date +%s) - started)) -lt 180 ] || { cat /tmp/start.log; exit 1; }
  sleep 0.1
done
echo "== serving after $(($(date +%s) - started)) s"
http=$(sed -n 's|.*metrics *http://\([^/]*\)/.*|\1|p' /tmp/start.log)
dns=$(sed -n 's|.*dns *127.0.0.1:\([0-9]*\) .*|\1|p' /tmp/start.log)
curl -sf -X POST "http://$http/nacos/v1/ns/instance?serviceName=orders&ip=10.0.0.7&port=8080" && echo
[ "$(dig +short @127.0.0.1 -p "$dns" orders.nacos)" = 10.0.0.7 ]
kill -TERM $!
wait $! && echo "== exited with 0"
cat /tmp/start.log
rm /tmp/start.log
echo "== $(du -sm node_modules | cut -f1) MB of runtime packages"
npm test -- "$@"
TRY
in_chroot() {
  path=$1
  libraries=$2
  shift 2
  chroot --userspec=12345:12345 "$root" /usr/bin/env -i \
    HOME=/home/tester PATH="$path:/usr/bin:/bin" LD_LIBRARY_PATH="$libraries" \
    NODE_EXTRA_CA_CERTS=/etc/ssl/certs/ca-certificates.crt /bin/sh /tmp/try.sh "$@"
}
runtime=/home/tester/cairn/.cache/runtime/node_modules
in_chroot /usr/bin '' "$@"
in_chroot "$runtime/node-linux-$(uname -m | sed 's/x86_64/x64/; s/aarch64/arm64/')/bin" "$runtime/.lib" test/kernel
