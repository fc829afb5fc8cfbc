#!/bin/sh
# swap.sh DIR: exchanges the installed tree, /usr/lib/cairn, with the tree in DIR. Also installs the
# command, units, documentation, completion script and, if missing, the settings file. Afterwards DIR
# holds the previous tree, if any. DESTDIR=/dir installs below that directory.
set -eu
umask 022
new=$1
to=${DESTDIR:-}
lib="$to/usr/lib/cairn"
units="$to/usr/lib/systemd/system"
completions="$to/usr/share/bash-completion/completions"
manuals="$to/usr/share/man/man1"
doc="$to/usr/share/doc"
mkdir -p "$to/etc/cairn/conf.d" "$to/etc/cairn/zones" "$to/etc/cairn/services"
mkdir -p "$to/usr/bin" "$units" "$completions" "$manuals" "$doc"

if [ -e "$lib" ]; then
  # Left over if the host lost power during the following steps.
  rm -rf "$lib.before"
  mv "$lib" "$lib.before"
fi
mv "$new" "$lib"
[ ! -e "$lib.before" ] || mv "$lib.before" "$new"

if [ -n "${FOR_SELINUX:-}" ] || [ -e "$to/etc/selinux/config" ]; then
  # SELinux selects a service's domain by the label of its program. A file in /usr/bin has a
  # program's label, but the target of a link into /usr/lib has a library's.
  printf '#!/bin/sh\nexec /usr/lib/cairn/cairn "$@"\n' >"$to/usr/bin/cairn.new"
  chmod 755 "$to/usr/bin/cairn.new"
  mv -f "$to/usr/bin/cairn.new" "$to/usr/bin/cairn"
else
  ln -sfn ../lib/cairn/cairn "$to/usr/bin/cairn"
fi
cp "$lib"/cairn*.service "$units/"
[ ! -e "$lib/completion.bash" ] || cp "$lib/completion.bash" "$completions/cairn"
[ ! -e "$lib/cairn.1" ] || gzip -9n <"$lib/cairn.1" >"$manuals/cairn.1.gz"
rm -rf "$doc/cairn"
[ ! -e "$lib/doc" ] || cp -R "$lib/doc" "$doc/cairn"
[ -e "$to/etc/cairn/cairn.toml" ] || cp "$lib/cairn.toml" "$to/etc/cairn/"

# A removed Debian package may still own the settings file and would delete it when purged, so purge
# the package now. This is safe only if its postrm checks for another installation of Cairn.
settings=/etc/cairn/cairn.toml
if [ -z "$to" ] && dpkg-query --control-show cairn postrm 2>/dev/null | grep -q /usr/lib/cairn &&
  [ "$(dpkg-query -W -f='${db:Status-Status}' cairn)" = config-files ]; then
  cp -p $settings $settings.kept
  dpkg --purge cairn >/dev/null 2>&1 || true
  mv $settings.kept $settings
fi
