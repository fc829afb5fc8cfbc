#!/bin/sh
# Builds a release from one build output into the directory `packages` (or $PACKAGES): the Debian
# packages, RPMs, tarballs and npm packages, the SBOM, and their checksums in SHA256SUMS.
#   packages.sh [KIND...]    builds only these kinds: sbom, npm, client, [cli-]amd64, [cli-]arm64,
#                            rpm-[cli-]x86_64, rpm-[cli-]aarch64, tar-x86_64 or tar-aarch64
# The Debian packages and tarballs need apt and dpkg-deb, and the RPMs only rpmbuild.
# COMPRESS=no builds faster, for tests. Builds are reproducible. SOURCE_DATE_EPOCH, the commit
# time, is also the suffix of a Debian or RPM version, so a later build counts as an upgrade.
set -eu
umask 022
root=$(CDPATH='' cd -- "$(dirname -- "$0")/../.." && pwd)
SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git -C "$root" log -1 --format=%ct)}
export SOURCE_DATE_EPOCH
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
sh "$root/src/launcher/node" "$root/src/packaging/build.ts" "$work/tree"
release=$(sed -n 's/^  "version": "\(.*\)",/\1/p' "$work/tree/package.json")
version="$release+$(date -u -d "@$SOURCE_DATE_EPOCH" +%Y%m%d%H%M%S)"
runtime="$root/.cache/runtime"
packages=${PACKAGES:-$root/packages}
out="$work/out"
# Higher compression levels take a minute and save only 10%.
export DPKG_DEB_COMPRESSOR_TYPE="${DPKG_DEB_COMPRESSOR_TYPE:-xz}" DPKG_DEB_COMPRESSOR_LEVEL=1
rpm_payload=w1.xzdio
gzip_level=6
if [ "${COMPRESS:-}" = no ]; then DPKG_DEB_COMPRESSOR_TYPE=none rpm_payload=w0.gzdio gzip_level=1; fi

npm() { sh "$root/src/launcher/node" "$runtime/node_modules/npm/bin/npm-cli.js" "$@"; }

# Fetches the pinned Node for another architecture, as recorded in the lockfile.
fetch_node() {
  mkdir -p "$work/$1"
  cp "$root"/src/launcher/runtime/package*.json "$work/$1/"
  npm ci --prefix "$work/$1" --os=linux --cpu="$1" --ignore-scripts --no-audit --no-fund --silent
}

# find_node CPU: sets `$node` to the directory of the pinned Node's npm package.
find_node() {
  node="$runtime/node_modules/node-linux-$1"
  if [ ! -e "$node" ]; then
    node="$work/$1/node_modules/node-linux-$1"
    [ -e "$node" ] || fetch_node "$1"
  fi
}

# Unpacks Debian 12's libatomic for the architecture $1 into `$work/apt-$1/tree`, without root.
fetch_libatomic() (
  mkdir -p "$work/apt-$1/lists/partial" "$work/apt-$1/archives/partial"
  cd "$work/apt-$1"
  keys=/usr/share/keyrings/debian-archive-keyring.gpg
  echo "deb [arch=$1 signed-by=$keys] http://deb.debian.org/debian bookworm main" >sources.list
  for command in update 'download libatomic1 gcc-12-base'; do
    # shellcheck disable=SC2086
    apt-get -qq -o "APT::Architecture=$1" -o "APT::Architectures=$1" -o APT::Sandbox::User= \
      -o "Dir::Etc::SourceList=$PWD/sources.list" -o Dir::Etc::SourceParts=- \
      -o "Dir::State::lists=$PWD/lists" -o Dir::State::status=/dev/null -o "Dir::Cache=$PWD" $command
  done
  for file in ./*.deb; do dpkg-deb -x "$file" tree; done
)

# add_libatomic DIRECTORY ARCH: copies the library that Node needs and a minimal system lacks into
# a program directory, where node.sh finds it. Prefers this host's copy, which needs no network.
add_libatomic() {
  from=
  origin=$(dpkg-query -W -f='${Version}' "libatomic1:$2" 2>/dev/null) || origin=
  if [ -z "$origin" ]; then
    from="$work/apt-$2/tree"
    [ -e "$from" ] || fetch_libatomic "$2"
    origin=$(dpkg-deb -f "$work/apt-$2"/libatomic1_*.deb Version)
  fi
  if [ "$2" = amd64 ]; then triplet=x86_64-linux-gnu; else triplet=aarch64-linux-gnu; fi
  install -D -m 644 "$from/usr/lib/$triplet/libatomic.so.1" "$1/lib/libatomic.so.1"
  cat - "$from/usr/share/doc/libatomic1/copyright" /usr/share/common-licenses/GPL-3 \
    >"$1/lib/libatomic-licence.txt" <<TEXT
libatomic.so.1 is an unchanged copy from the package libatomic1 $origin.
Its source code is the GCC source package of that version: https://snapshot.debian.org/

TEXT
}

maintainer='The Cairn project <maintainers@example.org>'

summary() {
  case "$1" in
  cairn) echo 'service discovery over DNS, compatible with Nacos' ;;
  *) echo 'commands for Cairn service discovery, without the server' ;;
  esac
}

description() {
  if [ "$1" = cairn ]; then
    echo 'Services register with their existing Nacos client, and any application can'
    echo 'discover them through DNS. Runs standalone or as a cluster with etcd.'
  else
    echo 'The cairn command and the cairn-register@ unit, which keeps a systemd service'
    echo 'in DNS. For application hosts: the package starts nothing and opens no port.'
  fi
}

copyright() {
  cat <<TEXT
Copyright (C) $(date -u -d "@$SOURCE_DATE_EPOCH" +%Y) The Cairn project

Cairn is under the Apache License 2.0: /usr/share/common-licenses/Apache-2.0.

The copyright notices and licences of the bundled software are in these files:
  npm packages: /usr/lib/cairn/LICENCES.txt
  Node.js:      /usr/lib/cairn/node-licence.txt
  libatomic:    /usr/lib/cairn/lib/libatomic-licence.txt
TEXT
}

# changelog PACKAGE
changelog() {
  cat <<TEXT
$1 ($version) unstable; urgency=medium

  * See /usr/share/doc/cairn/CHANGELOG.md.

 -- $maintainer  $(date -u -R -d "@$SOURCE_DATE_EPOCH")
TEXT
}

# control PACKAGE ARCH SIZE
control() {
  cat <<CONTROL
Package: $1
Version: $version
Architecture: $2
Maintainer: $maintainer
Section: net
Priority: optional
Installed-Size: $3
CONTROL
  if [ "$1" = cairn ]; then
    cat <<CONTROL
Depends: init-system-helpers (>= 1.54), libc6 (>= 2.28), libstdc++6
Suggests: etcd-client, etcd-server, keepalived, prometheus
Conflicts: cairn-cli
Replaces: cairn-cli
CONTROL
  else
    cat <<CONTROL
Depends: libc6 (>= 2.28), libstdc++6
Conflicts: cairn
CONTROL
  fi
  echo "Description: $(summary "$1")"
  description "$1" | sed 's/^/ /'
}

# stage PACKAGE CPU: installs the files that the Debian package and the RPM share below `$stage`.
stage() {
  stage="$work/stage"
  find_node "$2"
  DESTDIR="$stage" BUILT_TREE="$work/tree" BUILT_NODE="$node/bin/node" sh "$root/systemd/install.sh"
  install -m 644 "$node/LICENSE" "$stage/usr/lib/cairn/node-licence.txt"
  grep -l '^#!/bin/sh' "$stage"/usr/lib/cairn/*.sh | xargs -d '\n' chmod 755
  # The first installation creates the settings file from the copy in /usr/lib/cairn.
  rm "$stage/etc/cairn/cairn.toml"
  # The copies of the units in /usr/lib/cairn stay, because `cairn deploy` installs them elsewhere.
  [ "$1" = cairn ] || (cd "$stage" && rm -r etc/cairn/conf.d etc/cairn/zones \
    usr/lib/systemd/system/cairn.service usr/lib/systemd/system/cairn-etcd.service \
    usr/lib/systemd/system/cairn-keepalived.service)
}

# build_deb PACKAGE ARCH
build_deb() {
  if [ "$2" = amd64 ]; then stage "$1" x64; else stage "$1" arm64; fi
  add_libatomic "$stage/usr/lib/cairn" "$2"
  doc="$stage/usr/share/doc/$1"
  mkdir -p "$doc" "$stage/DEBIAN" "$stage/usr/share/lintian/overrides"
  copyright >"$doc/copyright"
  changelog "$1" | gzip -9n >"$doc/changelog.gz"
  cp "$root/src/packaging/lintian-overrides" "$stage/usr/share/lintian/overrides/$1"
  size=$(du -sk --apparent-size "$stage" | cut -f1)
  (cd "$stage" && find usr -type f -print0 | sort -z | xargs -0 md5sum) >"$stage/DEBIAN/md5sums"
  control "$1" "$2" "$size" >"$stage/DEBIAN/control"
  install -m 755 "$root/src/packaging/debian${1#cairn}"/* "$stage/DEBIAN/"
  find "$stage" -exec touch -h -d "@$SOURCE_DATE_EPOCH" {} +
  dpkg-deb --root-owner-group --build "$stage" "$out/$1_${version}_$2.deb" >/dev/null
  rm -r "$stage"
}

# build_rpm PACKAGE ARCH
build_rpm() {
  export FOR_SELINUX=yes
  if [ "$2" = x86_64 ]; then stage "$1" x64; else stage "$1" arm64; fi
  unset FOR_SELINUX
  mkdir -p "$stage/usr/share/licenses/$1"
  (cd "$stage/usr/lib/cairn" && cp LICENSE LICENCES.txt node-licence.txt "$stage/usr/share/licenses/$1/")
  cat "$root/src/packaging/rpm/common.spec" "$root/src/packaging/rpm/$1.spec" >"$work/$1.spec"
  rpmbuild -bb --quiet --target "$2-linux" --dbpath "$work/rpm/db" -D "_topdir $work/rpm" \
    -D "_binary_payload $rpm_payload" -D "cairn_stage $stage" -D "cairn_name $1" \
    -D "cairn_version $version" -D "cairn_summary $(summary "$1")" \
    -D "cairn_description %{expand:$(description "$1")}" "$work/$1.spec" >/dev/null
  mv "$work/rpm/RPMS/$2"/*.rpm "$out/"
  rm -r "$stage"
}

# build_tarball ARCH CPU DEBIAN-ARCH. Uses gzip, because a minimal system has no xz.
build_tarball() {
  name="cairn-$release-linux-$1"
  mkdir "$work/$name"
  cp -R "$work/tree" "$work/$name/program"
  find_node "$2"
  install -m 755 "$node/bin/node" "$work/$name/program/node"
  install -m 644 "$node/LICENSE" "$work/$name/program/node-licence.txt"
  add_libatomic "$work/$name/program" "$3"
  ln -s program/cairn program/doc program/LICENSE "$work/$name/"
  tar -c -f "$out/$name.tar.gz" -I "gzip -n -$gzip_level" --format=gnu --sort=name \
    --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner -C "$work" "$name"
  rm -r "${work:?}/$name"
}

if [ $# = 0 ]; then
  set -- sbom npm client amd64 arm64 cli-amd64 cli-arm64 tar-x86_64 tar-aarch64
  if command -v rpmbuild >/dev/null; then
    set -- "$@" rpm-x86_64 rpm-aarch64 rpm-cli-x86_64 rpm-cli-aarch64
  else
    echo 'cairn: skipping the RPMs, because rpmbuild is not installed' >&2
  fi
fi
mkdir -p "$packages" "$out"
for kind in "$@"; do
  case "$kind" in
  sbom) cp "$work/tree/sbom.cdx.json" "$out/cairn-$release.cdx.json" ;;
  npm) npm pack "$work/tree" --pack-destination "$out" --silent >/dev/null ;;
  client) sh "$root/src/launcher/node" "$root/src/packaging/client.ts" "$out/nacos-client-$release.tgz" ;;
  tar-x86_64) build_tarball x86_64 x64 amd64 ;;
  tar-aarch64) build_tarball aarch64 arm64 arm64 ;;
  amd64 | arm64) build_deb cairn "$kind" ;;
  cli-amd64 | cli-arm64) build_deb cairn-cli "${kind#cli-}" ;;
  rpm-x86_64 | rpm-aarch64) build_rpm cairn "${kind#rpm-}" ;;
  rpm-cli-x86_64 | rpm-cli-aarch64) build_rpm cairn-cli "${kind#rpm-cli-}" ;;
  *)
    echo "cairn: unknown package type $kind; expected sbom, npm, client, [cli-]amd64, [cli-]arm64, rpm-[cli-]x86_64, rpm-[cli-]aarch64, tar-x86_64 or tar-aarch64" >&2
    exit 2
    ;;
  esac
done
# Only the files of this run are listed, because the directory may hold those of an earlier commit.
(cd "$out" && sha256sum -- *) >"$work/SHA256SUMS"
mv "$work/SHA256SUMS" "$out/"
ls "$out"
mv "$out"/* "$packages/"
