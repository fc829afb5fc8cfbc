#!/bin/sh
# Reloads nginx, and succeeds only when nginx runs the new configuration. Otherwise it prints
# nginx's own error. Arguments, such as `-c FILE`, are passed to nginx. Needs Linux and flock.
#
# `nginx -s reload` only sends a signal, and `nginx -t` misses what only the running master process
# meets, such as a busy port. The master shows its success by replacing its workers, and a failure
# only in its error log.
set -u

# The script looks ten times a second, for at most 30 s.
looks_left=300
# nginx tries a busy port five times in 2.5 s, and logs an error each time. It may still succeed.
looks_after_error=30

fail() {
  echo "cairn: $1" >&2
  exit 1
}

# Prints the path of the master's PID file. The configuration can override the built-in path.
find_pid_file() {
  path=$(printf '%s\n' "$configuration" |
    sed -nE 's/#.*//; s/^(.*[;}])?[[:space:]]*pid[[:space:]]+["'\'']?([^;"'\'']*[^;"'\''[:space:]]).*/\2/p' | head -n 1)
  [ -n "$path" ] || path=$(built_in pid-path)
  path=${path:-logs/nginx.pid}
  prefix=$(built_in prefix)
  while [ $# -gt 1 ]; do
    [ "$1" != -p ] || prefix=$2
    shift
  done
  case "$path" in
  /*) echo "$path" ;;
  *) echo "${prefix:-/usr/local/nginx}/$path" ;;
  esac
}

built_in() { nginx -V 2>&1 | sed -n "s/.* --$1=\([^ ]*\).*/\1/p"; }

# Prints the IDs of the workers that accept connections. A worker that only finishes its requests
# has a longer title.
list_workers() {
  children=$(cat "/proc/$master/task/$master/children" 2>/dev/null) ||
    children=$(grep -ls "^PPid:[[:space:]]*$master\$" /proc/[0-9]*/status | cut -d/ -f3)
  for child in $children; do
    if grep -qsz '^nginx: worker process *$' "/proc/$child/cmdline"; then printf ' %s ' "$child"; fi
  done
}

# A worker that has crashed is replaced too, so all old workers must have stopped accepting.
has_new_workers() {
  workers=$(list_workers)
  for old in $old_workers; do
    case "$workers" in *" $old "*) return 1 ;; esac
  done
  [ -n "$workers" ]
}

# Prints the errors that the master has logged since the signal.
list_errors() {
  [ -f "$log" ] && tail -c "+$((log_size + 1))" "$log" | grep -aE "\[(emerg|alert|crit)\] $master#"
}

# -T tests the configuration, and prints it. nginx writes any error to standard error.
configuration=$(nginx "$@" -qT) || fail 'nginx rejects its configuration, and keeps the old one'
pid_file=$(find_pid_file "$@")
[ -s "$pid_file" ] || fail "nginx is not running: $pid_file names no master process"

# One reload at a time, or this one could take the workers of another for its own success. The lock
# lasts until the script exits. Other users cannot open the file, and so cannot block reloads.
umask 077
exec 9>>"$pid_file.lock"
flock 9 || fail "cannot lock $pid_file.lock"

master=$(cat "$pid_file" 2>/dev/null)
grep -qsz '^nginx: master process' "/proc/${master:-none}/cmdline" ||
  fail "nginx is not running: $pid_file names no master process"

# nginx redirects its standard error to its main error log.
log=/proc/$master/fd/2
log_size=$(stat -L -c %s "$log" 2>/dev/null) || log_size=0
old_workers=$(list_workers)
kill -HUP "$master" || exit 1

until has_new_workers; do
  looks_left=$((looks_left - 1))
  if list_errors >/dev/null; then looks_after_error=$((looks_after_error - 1)); fi
  if [ $looks_left = 0 ] || [ $looks_after_error = 0 ]; then
    list_errors >&2 || fail "nginx has started no new workers; see nginx's error log"
    fail 'nginx has rejected the reload, and keeps its old configuration'
  fi
  sleep 0.1
done
