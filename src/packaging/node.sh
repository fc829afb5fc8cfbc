# shellcheck shell=sh disable=SC2154
# Finds the pinned Node for the program in the directory `$here`. In a Debian package it is next to
# the program. Otherwise it is in the node_modules of that directory or of an ancestor.
say() { echo "cairn: $*" >&2; }
node="$here/node"
# A checkout linked by `npm install PATH` uses the launcher's Node.
[ -x "$node" ] ||
  for node in "$here"/../src/launcher/runtime/node_modules/node-linux-*/bin/node; do :; done
above="$here/"
until [ -x "$node" ]; do
  [ -n "$above" ] || {
    case "$(uname -sm)" in
    'Linux x86_64' | 'Linux aarch64')
      say 'the optional npm package that contains Node is missing; reinstall Cairn with --include=optional'
      ;;
    *) say "unsupported platform: $(uname -sm); Cairn runs on Linux x86_64 and aarch64" ;;
    esac
    exit 69
  }
  above=${above%/*}
  for node in "$above"/node_modules/node-linux-*/bin/node; do :; done
done

# The Debian package depends on libatomic; `cairn deploy` copies it into this directory.
has() { [ -e "$1" ]; }
if has /usr/lib/*/libatomic.so.1; then
  :
elif has "$here/lib/libatomic.so.1"; then
  export LD_LIBRARY_PATH="$here/lib"
elif [ "$node" != "$here/node" ]; then
  lib="${XDG_CACHE_HOME:-${HOME:-}/.cache}/cairn/lib"
  . "$here/libatomic.sh"
  "$node" -v >/dev/null 2>&1 || fetch_libatomic
fi
