#!/bin/sh
# Fetches the programs for the recipes in docs/dns that Debian lacks or that would
# reconfigure the host if installed (systemd-resolved: /etc/resolv.conf, NetworkManager: addresses,
# Docker: the packet filter). They are unpacked in .cache/recipe-programs, and tests overlay them on
# /usr and /etc in a mount namespace.
#   recipe-programs.sh        systemd-resolved of Debian 12 and 13, NetworkManager, musl; 20 MB, about 20 s
#   recipe-programs.sh all    Docker and Compose too, 70 MB; CoreDNS from source if Go is installed
set -eu
cd "$(dirname -- "$0")/../.."
target=$PWD/.cache/recipe-programs
coredns=v1.15.0

# Unpacks packages and their missing dependencies without running maintainer scripts.
unpack() {
  wanted=$(apt-get install --print-uris -qq -y --no-install-recommends "$@" |
    sed -n "s/^'[^']*' \([^ ]*\.deb\) .*/\1/p")
  cd "$target/debs"
  missing=
  for file in $wanted; do [ -e "$file" ] || missing="$missing ${file%%_*}"; done
  # shellcheck disable=SC2086
  [ -z "$missing" ] || apt-get download -qq -o APT::Sandbox::User=root $missing
  for file in $wanted; do dpkg-deb -x "$file" "$target"; done
  cd "$OLDPWD"
}

# In Debian 12 these are symlinks into /usr, but older packages contain them as directories.
merge_usr() {
  for folder in bin lib sbin; do
    [ -d "$target/$folder" ] || continue
    mkdir -p "$target/usr/$folder"
    cp -a "$target/$folder/." "$target/usr/$folder/"
    rm -r "${target:?}/$folder"
  done
}

build_coredns() {
  if ! command -v go >/dev/null; then
    echo 'no Go: CoreDNS is not built, and its recipe is tested if it is in the PATH' >&2
  elif [ ! -e "$target/coredns-$coredns" ]; then
    GOBIN=$target/usr/bin go install "github.com/coredns/coredns@$coredns"
    touch "$target/coredns-$coredns"
  fi
}

# The systemd-resolved of Debian 13 behaves differently after errors. It needs a newer libc, so it is kept
# in a separate directory with its libraries. Its packages come from the host's Debian 12 mirror.
unpack_debian_13() {
  newer=$target/debian-13
  [ ! -e "$newer/usr/lib/systemd/systemd-resolved" ] || return 0
  mkdir -p "$newer/apt/lists/partial" "$newer/debs"
  uri=$(apt-get indextargets --format '$(REPO_URI)' 'Identifier: Packages' 'Label: Debian' | head -n 1)
  key=/usr/share/keyrings/debian-archive-keyring.gpg
  echo "deb [signed-by=$key] $uri trixie main" >"$newer/apt/sources.list"
  set -- -qq -o "Dir::Etc::SourceList=$newer/apt/sources.list" -o Dir::Etc::SourceParts=/dev/null \
    -o "Dir::State::Lists=$newer/apt/lists" -o "Dir::Cache=$newer/apt" -o APT::Sandbox::User=root
  apt-get "$@" update
  cd "$newer/debs"
  apt-get "$@" download systemd-resolved libsystemd-shared libc6 libssl3t64 libacl1 libaudit1 libblkid1 \
    libcap2 libcap-ng0 libcrypt1 libmount1 libpam0g libpcre2-8-0 libseccomp2 libselinux1 libzstd1 zlib1g
  cd "$OLDPWD"
  for file in "$newer"/debs/*.deb; do dpkg-deb -x "$file" "$newer"; done
  rm -r "$newer/debs" "$newer/apt"
}

mkdir -p "$target/debs" "$target/usr" "$target/etc"
unpack systemd-resolved network-manager dbus dnsmasq-base
if command -v gcc >/dev/null; then unpack musl-tools; fi
if [ "${1:-}" = all ]; then
  unpack docker.io docker-compose iptables
  # Replaces the package's maintainer scripts.
  ln -sf iptables-nft "$target/usr/sbin/iptables"
  build_coredns
fi
merge_usr
unpack_debian_13
