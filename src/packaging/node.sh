# shellcheck shell=sh disable=SC2154
# Finds the Node for the program in the directory `$here`. In a Debian package, RPM or tarball it
# is next to the program. Otherwise it is in the node_modules of that directory or of an ancestor.
# On macOS it is the host's Node.
say() { echo "cairn: $*" >&2; }
has() { [ -e "$1" ]; }
node="$here/node"
platform=
[ -x "$node" ] || . "$here/platform.sh"
[ "$platform" != darwin ] || node=$(find_host_node)
# A checkout linked by `npm install PATH` uses the launcher's Node.
[ -x "$node" ] || node="$here/../.cache/runtime/node_modules/node-$platform/bin/node"
above="$here/"
until [ -x "$node" ]; do
  [ -n "$above" ] || {
    say 'the optional npm package that contains Node is missing; reinstall Cairn with --include=optional'
    exit 69
  }
  above=${above%/*}
  node="$above/node_modules/node-$platform/bin/node"
done

# The RPM depends on libatomic. The Debian package, the tarball and `cairn deploy` bring a copy.
if [ "$platform" = darwin ] || has /usr/lib/*64-linux-gnu/libatomic.so.1 ||
  has /usr/lib64/libatomic.so.1; then
  :
elif has "$here/lib/libatomic.so.1"; then
  # Programs that Cairn starts inherit the path, so it keeps the caller's directories.
  export LD_LIBRARY_PATH="$here/lib${LD_LIBRARY_PATH:+:$LD_LIBRARY_PATH}"
elif [ "$node" != "$here/node" ]; then
  lib="${XDG_CACHE_HOME:-${HOME:-}/.cache}/cairn/lib"
  . "$here/libatomic.sh"
  "$node" -v >/dev/null 2>&1 || fetch_libatomic
fi
