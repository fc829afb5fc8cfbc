# shellcheck shell=sh disable=SC2154
# Sourced in a private mount namespace. Redirects writes to /usr, /etc, /var and /run to memory below
# `$folder`, and hides any installed Cairn.
mkdir "$folder/disk"
mount -t tmpfs tmpfs "$folder/disk"
for path in /usr /etc /var; do
  mkdir -p "$folder/disk$path.upper" "$folder/disk$path.work"
  mount -t overlay overlay -o "lowerdir=$path,upperdir=$folder/disk$path.upper,workdir=$folder/disk$path.work" $path
done
mount -t tmpfs tmpfs /run
rm -rf /usr/lib/cairn /etc/cairn /var/lib/cairn /var/backups/cairn-*
