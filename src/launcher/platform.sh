# shellcheck shell=sh disable=SC2034
# Sourced by the scripts that start Node. Sets `$platform` to linux-x64, linux-arm64 or darwin, and
# exits on an unsupported platform.

unsupported() {
  say "$*"
  exit 69
}

case "$(uname -sm)" in
'Linux x86_64') platform=linux-x64 ;;
'Linux aarch64') platform=linux-arm64 ;;
Darwin*) platform=darwin ;;
MINGW* | MSYS* | CYGWIN*) unsupported 'Windows is not supported; run Cairn in WSL 2 or in a container' ;;
*) unsupported "unsupported platform: $(uname -sm); Cairn runs on Linux x86_64 and aarch64, and on macOS" ;;
esac

# A glibc system can have musl installed too.
for loader in /lib/ld-musl-*.so.1; do :; done
if [ -e "$loader" ] && ! getconf GNU_LIBC_VERSION >/dev/null 2>&1; then
  unsupported 'Alpine and other musl systems are not supported; run Cairn in its Debian-based container (docs/install/packages.md)'
fi

# Prints the path of the host's Node. macOS uses it, because the pinned Node is a Linux program.
find_host_node() {
  found=$(node -v 2>/dev/null) || found=none
  case "$found" in
  v26.*) command -v node ;;
  *) unsupported "on macOS, Cairn needs Node.js 26 in PATH (found: $found); install it from nodejs.org or with a version manager" ;;
  esac
}
