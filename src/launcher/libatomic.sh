# shellcheck shell=sh disable=SC2154
# Sourced by the scripts that start Node. Node >= 25 links libatomic, which a minimal Debian lacks.
# The library is stored in the directory `$lib` and used if present.

# apt reads neither npm's proxy settings nor the uppercase proxy variables.
use_proxy_of_npm() {
  for key in https-proxy proxy; do
    proxy=$(npm config get $key 2>/dev/null || true)
    case "$proxy" in http*) break ;; *) proxy=${HTTPS_PROXY:-${HTTP_PROXY:-}} ;; esac
  done
  [ -n "$proxy" ] || return 0
  export http_proxy="${http_proxy:-$proxy}" https_proxy="${https_proxy:-$proxy}"
}

use_lib() {
  [ -e "$lib/libatomic.so.1" ] || return 0
  export LD_LIBRARY_PATH="$lib${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
}

# apt can download without root when its lists and caches live elsewhere.
fetch_libatomic() {
  command -v apt-get >/dev/null || {
    say 'Node 26 needs libatomic.so.1; as root, install the package libatomic: dnf install libatomic'
    exit 69
  }
  say "Node 26 needs libatomic.so.1; fetching Debian's libatomic1 (10 MB, no root needed) ..."
  t=$(mktemp -d)
  mkdir -p "$t/l/partial" "$t/c/archives/partial" "$lib"
  o="-qq -o Dir::State::lists=$t/l -o Dir::Cache=$t/c -o APT::Sandbox::User="
  # shellcheck disable=SC2086
  (
    use_proxy_of_npm && cd "$t" && apt-get $o update && apt-get $o download libatomic1 &&
      dpkg-deb -x libatomic1_*.deb x && cp -L x/usr/lib/*/libatomic.so.1 "$lib/"
  ) >"$t/log" 2>&1 || {
    grep '^E:' "$t/log" >&2 || true
    say "cannot fetch libatomic1 (full log: $t/log). As root, run: apt-get install libatomic1"
    exit 69
  }
  rm -rf "$t"
  use_lib
}

use_lib
