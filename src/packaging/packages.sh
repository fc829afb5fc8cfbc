#!/bin/sh
# Builds all packages from the same build output into the directory `packages` (or $PACKAGES):
#   packages.sh [npm|amd64|arm64 ...]      default: all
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

control() {
  cat <<CONTROL
Package: cairn
Version: $version
Architecture: $1
Maintainer: The Cairn project <cairn@localhost>
Section: net
Priority: optional
Installed-Size: $2
Depends: init-system-helpers, libatomic1, libc6 (>= 2.28), libstdc++6
Suggests: etcd-client, etcd-server, prometheus
Description: service discovery over DNS, compatible with Nacos
 Services register with their existing Nacos client, and any application can
 discover them through DNS. Runs standalone or as a cluster with etcd.
CONTROL
}

build_deb() {
  case "$1" in
  amd64) cpu=x64 ;;
  arm64) cpu=arm64 ;;
  *) echo "cairn: unknown package type $1; expected npm, amd64 or arm64" >&2 && exit 2 ;;
  esac
  stage="$work/stage-$1"
  doc="$stage/usr/share/doc/cairn"
  node="$runtime/node_modules/node-linux-$cpu"
  if [ ! -e "$node" ]; then
    fetch_node "$cpu"
    node="$work/$cpu/node_modules/node-linux-$cpu"
  fi
  DESTDIR="$stage" BUILT_TREE="$work/tree" BUILT_NODE="$node/bin/node" sh "$root/systemd/install.sh"
  mkdir -p "$doc" "$stage/DEBIAN"
  copyright "$node" >"$doc/copyright"
  gzip -9n <"$root/CHANGELOG.md" >"$doc/changelog.gz"
  size=$(du -sk --apparent-size "$stage" | cut -f1)
  (cd "$stage" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$stage/DEBIAN/md5sums"
  control "$1" "$size" >"$stage/DEBIAN/control"
  echo /etc/cairn/cairn.toml >"$stage/DEBIAN/conffiles"
  for script in preinst postinst prerm postrm; do
    cp "$root/src/packaging/debian/$script" "$stage/DEBIAN/"
    chmod 755 "$stage/DEBIAN/$script"
  done
  find "$stage" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
  dpkg-deb --root-owner-group --build "$stage" "$packages/cairn_${version}_$1.deb" >/dev/null
}

mkdir -p "$packages"
for kind in ${*:-npm amd64 arm64}; do
  if [ "$kind" = npm ]; then
    npm pack "$work/tree" --pack-destination "$packages" --silent >/dev/null
  else
    build_deb "$kind"
  fi
done
ls "$packages"
