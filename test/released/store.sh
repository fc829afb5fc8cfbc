#!/bin/sh
# store.sh VERSION: starts that release on an empty directory, sends the requests in VERSION/store.txt, and
# packs the directory and a backup into VERSION/stored.tar.gz. PORT: the first of three free ports.
set -eu
here=$(CDPATH='' cd -- "$(dirname -- "$0")" && pwd)
version=${1:?usage: store.sh VERSION}
commit=$(sed -n "s/^$version //p" "$here/commits.txt")
: "${commit:?commits.txt does not list $version}"
port=${PORT:-28848}
work=$(mktemp -d)
server=
end() {
  [ -z "$server" ] || { kill "$server"; wait "$server" || true; }
  server=
}
trap 'end; rm -rf "$work"' EXIT

mkdir "$work/release" "$work/stored"
git -C "$here/../.." archive "$commit" | tar x -C "$work/release"
cd "$work/release"
run="sh src/launcher/node --disable-warning=ExperimentalWarning src/main.ts"
$run --version
url=http://127.0.0.1:$port
start() {
  $run --server.data-dir="$work/stored/data" --http.port="$port" --grpc.port=off \
    --dns.port=$((port + 1)) "$@" >"$work/log" 2>&1 &
  server=$!
  until curl -sf "$url/readyz" >/dev/null; do sleep 0.2; done
}
[ ! -e "$here/$version/failover.sh" ] || . "$here/$version/failover.sh"
start --health.checks=false
while read -r method path form header; do
  answer=$(curl -sS -X "$method" "$url$path" ${form:+--data "$form"} \
    ${header:+--header "$header"} -w ' %{http_code}')
  echo "$method $path: $answer"
  [ "${answer##* }" = 200 ] || exit 1
done <"$here/$version/store.txt"
$run backup "$work/stored/cairn.backup" --server="$url"
end
tar czf "$here/$version/stored.tar.gz" -C "$work/stored" .
