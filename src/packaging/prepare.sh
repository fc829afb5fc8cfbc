#!/bin/sh
# npm's `prepare` script. Builds dist/ when npm packs this directory, links to it (`npm install
# PATH`) or installs it from a git URL.
set -eu

# `npm ci` and `npm install` inside the checkout only install dependencies.
if [ -z "${npm_package_resolved-}" ] && [ "${npm_config_global-}" != true ] &&
  [ "$(cd "${npm_config_local_prefix:-.}" && pwd -P)" = "$(pwd -P)" ]; then
  exit 0
fi

# With -g, npm prepares a copy without packages, and then links to the copy that it deletes
# (https://github.com/npm/cli/issues/8440).
case "${npm_config_global-}:$PWD" in true:*/_cacache/tmp/git-clone*)
  echo 'cairn: npm cannot install a git URL with -g. Pack it first, then install the package:' >&2
  echo '  npm pack git+ADDRESS && npm install -g ./cairn-*.tgz' >&2
  exit 64
  ;;
esac

# For a git URL, and after `npm ci`, npm has already installed the pinned Node and the build tools.
set -- node_modules/node-linux-*/bin/node
if [ -x "$1" ] && [ -e node_modules/typescript ] && [ ! -e .cache/runtime/node_modules ]; then
  here="$PWD/dist"
  mkdir -p "$here"
  cp src/launcher/libatomic.sh src/launcher/platform.sh "$here/"
  . src/packaging/node.sh
  "$node" src/packaging/build.ts
  exec "$node" src/packaging/client.ts
fi

# The launcher fetches whatever is missing, with npm, which must not inherit the caller's options.
unset npm_config_global npm_config_location npm_config_dry_run npm_config_json npm_config_omit \
  npm_config_production npm_config_package_lock npm_config_install_links NODE_ENV
exec npm run --silent build
