#!/bin/sh
# swap.sh FOLDER: exchanges the installed tree, /usr/lib/cairn, with the one in FOLDER, and puts in place what
# belongs elsewhere: command, units, documentation, completion, and the settings if there are none. If a
# tree was installed before, FOLDER has it afterwards. DESTDIR=/folder puts everything below that folder.
set -eu
umask 022
new=$1
to=${DESTDIR:-}
lib="$to/usr/lib/cairn"
units="$to/usr/lib/systemd/system"
completions="$to/usr/share/bash-completion/completions"
manuals="$to/usr/share/man/man1"
doc="$to/usr/share/doc"
mkdir -p "$to/etc/cairn/zones" "$to/usr/bin" "$units" "$completions" "$manuals" "$doc"

if [ -e "$lib" ]; then
  # Trees of earlier versions lack them, and could not come back.
  [ -e "$lib/cairn.service" ] || cp "$units"/cairn*.service "$lib/"
  # A machine may have lost its power between the next steps.
  rm -rf "$lib.before"
  mv "$lib" "$lib.before"
fi
mv "$new" "$lib"
[ ! -e "$lib.before" ] || mv "$lib.before" "$new"

ln -sfn ../lib/cairn/cairn "$to/usr/bin/cairn"
cp "$lib"/cairn*.service "$units/"
[ ! -e "$lib/completion.bash" ] || cp "$lib/completion.bash" "$completions/cairn"
[ ! -e "$lib/cairn.1" ] || gzip -9n <"$lib/cairn.1" >"$manuals/cairn.1.gz"
rm -rf "$doc/cairn"
[ ! -e "$lib/doc" ] || cp -R "$lib/doc" "$doc/cairn"
[ -e "$to/etc/cairn/cairn.toml" ] || cp "$lib/cairn.toml" "$to/etc/cairn/"

# A removed package of Debian still owns the settings, and would take them along when it is purged. So it is
# purged now; all else stays, if the package knows that Cairn may be here.
settings=/etc/cairn/cairn.toml
if [ -z "$to" ] && grep -qs /usr/lib/cairn /var/lib/dpkg/info/cairn.postrm &&
  [ "$(dpkg-query -W -f='${db:Status-Status}' cairn)" = config-files ]; then
  cp -p $settings $settings.kept
  dpkg --purge cairn >/dev/null 2>&1 || true
  mv $settings.kept $settings
fi
