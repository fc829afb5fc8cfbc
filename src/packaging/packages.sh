#!/bin/sh
# Builds all packages from the same build output into the directory `packages` (or $PACKAGES):
#   packages.sh [npm|amd64|arm64|cli-amd64|cli-arm64 ...]      default: all
# The Debian packages need only dpkg-deb. Builds are reproducible. SOURCE_DATE_EPOCH, the commit
# time, is also the suffix of their version, so a later build counts as an upgrade.
set -eu
umask 022
root=$(CDPATH='' cd -- "$(dirname -- "$0")/../.." && pwd)
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$root" log -1 --format=%ct)}
export SOURCE_DATE_EPOCH
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
sh "$root/src/launcher/node" "$root/src/packaging/build.ts" "$work/tree"
version=$(sed -n 's/^  "version": "\(.*\)",/\1/p' "$work/tree/package.json")
version="$version+$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S)"
runtime="$root/src/launcher/runtime"
packages=${PACKAGES:-$root/packages}
# Higher compression levels take a minute and save only 10%.
export DPKG_DEB_COMPRESSOR_TYPE="${DPKG_DEB_COMPRESSOR_TYPE:-xz}" DPKG_DEB_COMPRESSOR_LEVEL=1

npm() { sh "$root/src/launcher/node" "$runtime/node_modules/npm/bin/npm-cli.js" "$@"; }

# Fetches the pinned Node for another architecture, as recorded in the lockfile.
fetch_node() {
  mkdir -p "$work/$1"
  cp "$runtime/package.json" "$runtime/package-lock.json" "$work/$1/"
  npm ci --prefix "$work/$1" --os=linux --cpu="$1" --ignore-scripts --no-audit --no-fund --silent
}

copyright() {
  cat <<TEXT
Cairn is under the Apache License 2.0: /usr/share/common-licenses/Apache-2.0. The licences of the
bundled packages follow, and then the licence of Node.js (/usr/lib/cairn/node).

TEXT
  cat "$work/tree/LICENCES.txt" "$1/LICENSE"
}

# control PACKAGE ARCH SIZE
control() {
  cat <<CONTROL
Package: $1
Version: $version
Architecture: $2
Maintainer: The Cairn project <cairn@localhost>
Section: net
Priority: optional
Installed-Size: $3
CONTROL
  if [ "$1" = cairn ]; then
    cat <<CONTROL
Depends: init-system-helpers, libatomic1, libc6 (>= 2.28), libstdc++6
Suggests: etcd-client, etcd-server, prometheus
Conflicts: cairn-cli
Replaces: cairn-cli
Description: service discovery over DNS, compatible with Nacos
 Services register with their existing Nacos client, and any application can
 discover them through DNS. Runs standalone or as a cluster with etcd.
CONTROL
  else
    cat <<CONTROL
Depends: libatomic1, libc6 (>= 2.28), libstdc++6
Conflicts: cairn
Description: commands for Cairn service discovery, without the server
 The cairn command and the cairn-register@ unit, which keeps a systemd service
 in DNS. For application hosts: the package starts nothing and opens no port.
CONTROL
  fi
}

# build_deb PACKAGE ARCH
build_deb() {
  if [ "$2" = amd64 ]; then cpu=x64; else cpu=arm64; fi
  stage="$work/stage-$1-$2"
  doc="$stage/usr/share/doc/$1"
  node="$runtime/node_modules/node-linux-$cpu"
  if [ ! -e "$node" ]; then
    node="$work/$cpu/node_modules/node-linux-$cpu"
    [ -e "$node" ] || fetch_node "$cpu"
  fi
  DESTDIR="$stage" BUILT_TREE="$work/tree" BUILT_NODE="$node/bin/node" sh "$root/systemd/install.sh"
  mkdir -p "$doc" "$stage/DEBIAN"
  if [ "$1" = cairn ]; then
    scripts="$root/src/packaging/debian"
    echo /etc/cairn/cairn.toml >"$stage/DEBIAN/conffiles"
  else
    scripts="$root/src/packaging/debian-cli"
    # The copies in /usr/lib/cairn stay, because `cairn deploy` installs them on other hosts.
    (cd "$stage" && rm -r etc/cairn/cairn.toml etc/cairn/conf.d etc/cairn/zones \
      usr/lib/systemd/system/cairn.service usr/lib/systemd/system/cairn-etcd.service)
  fi
  copyright "$node" >"$doc/copyright"
  gzip -9n <"$root/CHANGELOG.md" >"$doc/changelog.gz"
  size=$(du -sk --apparent-size "$stage" | cut -f1)
  (cd "$stage" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$stage/DEBIAN/md5sums"
  control "$1" "$2" "$size" >"$stage/DEBIAN/control"
  install -m 755 "$scripts"/* "$stage/DEBIAN/"
  find "$stage" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
  dpkg-deb --root-owner-group --build "$stage" "$packages/$1_${version}_$2.deb" >/dev/null
  rm -r "$stage"
}

mkdir -p "$packages"
for kind in ${*:-npm amd64 arm64 cli-amd64 cli-arm64}; do
  case "$kind" in
  npm) npm pack "$work/tree" --pack-destination "$packages" --silent >/dev/null ;;
  amd64 | arm64) build_deb cairn "$kind" ;;
  cli-amd64 | cli-arm64) build_deb cairn-cli "${kind#cli-}" ;;
  *)
    echo "cairn: unknown package type $kind; expected npm, amd64, arm64, cli-amd64 or cli-arm64" >&2
    exit 2
    ;;
  esac
done
ls "$packages"
