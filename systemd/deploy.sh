#!/bin/sh
# The script that `cairn deploy` runs as root on each host. The first argument selects the action:
#   look                print host information; changes nothing
#   lock WHO            hold the deployment lock while heartbeats arrive on standard input
#   put SHA256          unpack the tree from standard input next to the installed tree, and test it
#   switch WHO          swap the trees and restart; roll back if the server does not become ready
#   back WHO            like switch, but with the previously installed tree
#   check_back          run check-settings.sh, from standard input, with the previous tree
#   members             print the output of `cairn cluster status`
#   add_etcd            install etcd, from the package on standard input if there is one
#   add_keepalived      install keepalived from the host's package sources
#   float ADDRESS       set the floating address, or remove it with `off`
#   found NAME=ADDRESS  make this server a cluster of one
#   token NAME          print a join token
#   join MEMBER OWN     join through the address MEMBER, with the token on standard input
#   trust_ca            trust the CA on standard input too; without one, create and print a CA
#   finish_ca           stop trusting the old CA
#   follow              print the log of `switch` or `back` until that action ends
set -eu
umask 022
lib=/usr/lib/cairn
run=/run/cairn-deploy
# Allows for starting Node, loading the data and being ready for four seconds.
ready_s=90

emit() { echo "$*"; }
fact() { emit "$1=$2"; }
fail() {
  emit "failed $*"
  exit 1
}
package_field() { sed -n "s/^  \"$2\": \"\(.*\)\",*$/\1/p" "$1/package.json" 2>/dev/null | head -n 1; }
version() { emit "$(package_field "$1" version) $(package_field "$1" build)" | sed 's/ $//'; }
is_deploying() { systemctl --quiet is-active cairn-deploy.service; }

free_mb() { [ -e "$1" ] && df -Pm "$1" | awk 'NR == 2 { print $4 }'; }

look() {
  . /etc/os-release
  fact system "${PRETTY_NAME:-$(uname -s)}"
  fact machine "$(uname -m)"
  fact libc "$(getconf GNU_LIBC_VERSION 2>/dev/null || true)"
  fact clock "$(date +%s)"
  fact free_mb "$(free_mb /usr)"
  fact data_mb "$(free_mb /var/lib/private/cairn || free_mb /var/lib)"
  fact addresses "$(hostname -I 2>/dev/null || true)"
  if [ -d /run/systemd/system ]; then fact systemd yes; fi
  if [ -e $lib ]; then fact installed "$(version $lib)"; fi
  if [ -x $lib/node ]; then fact node "$($lib/cairn version | sed 's/.*node \([^,]*\),.*/\1/') $(stat -c %s $lib/node)"; fi
  if [ -e $lib.old ]; then fact before "$(version $lib.old)"; fi
  if [ -e $lib.old/rejected ]; then fact rolled_back yes; fi
  for package in cairn cairn-cli; do
    if [ "$(dpkg-query -W -f='${db:Status-Status}' $package 2>/dev/null)" = installed ]; then fact package $package; fi
    # Only the RPM creates this directory.
    if [ -d /usr/share/licenses/$package ]; then fact rpm $package; fi
  done
  if [ -e /etc/cairn/cairn.toml ]; then fact settings yes; fi
  if [ -e /etc/cairn/etcd.yaml ]; then fact member yes; fi
  if [ -x /usr/bin/etcd ] || [ -x /usr/local/bin/etcd ]; then fact etcd yes; fi
  if [ -x /usr/sbin/keepalived ]; then fact keepalived yes; fi
  if [ -e /run/cairn-keepalived/keepalived.conf ]; then fact floating yes; fi
  for program in apt-get tar; do command -v $program >/dev/null || fact "no_$program" yes; done
  fact service "$(systemctl is-active cairn.service 2>/dev/null || true)"
  fact enabled "$(systemctl is-enabled cairn.service 2>/dev/null || true)"
  for kind in tcp udp; do
    cat /proc/net/$kind /proc/net/${kind}6 2>/dev/null |
      awk -v kind=$kind '$4 == "0A" || (kind == "udp" && $4 == "07") { print "socket=" kind " " $2 }'
  done
  emit end
}

lock() {
  exec 8>>$run.lock
  if ! flock -n 8; then
    # The lock holder sends a heartbeat every 5 s. Without heartbeats it soon loses the lock.
    idle_s=$(($(date +%s) - $(stat -c %Y $run.lock)))
    [ $idle_s -lt 12 ] || emit waiting
    if [ $idle_s -lt 12 ] || ! flock -w 30 8; then
      emit "taken $(cat $run.lock)"
      exit 1
    fi
  fi
  emit "$1 since $(date -u '+%H:%M UTC')" >$run.lock
  # An earlier deployment may still be running after its client disconnected.
  while is_deploying; do
    emit waiting
    sleep 1
  done
  emit locked
  while [ -n "$(timeout 30 head -c 1 8>&-)" ]; do touch $run.lock; done
}

put() {
  # Recover from a power loss during a swap.
  if [ ! -e $lib ] && [ -e $lib.before ]; then mv $lib.before $lib; fi
  rm -rf $lib.new $lib.new.tgz
  trap 'rm -rf $lib.new $lib.new.tgz' EXIT
  cat >$lib.new.tgz
  emit "$1  $lib.new.tgz" | sha256sum --quiet -c >/dev/null 2>&1 || fail 'the upload is incomplete or corrupt (checksum mismatch)'
  mkdir $lib.new
  tar -xzf $lib.new.tgz -C $lib.new --no-same-owner
  chmod -R u=rwX,go=rX $lib.new
  # Node is not uploaded if it is unchanged.
  [ -e $lib.new/node ] || ln $lib/node $lib.new/node
  # libatomic is uploaded too if the deploying host has one for this CPU. It may need a later glibc.
  if ! $lib.new/cairn version >/dev/null 2>&1; then
    if command -v dnf >/dev/null; then
      dnf install -q -y libatomic >&2 || true
    else
      apt-get install -qq -y --no-install-recommends libatomic1 >&2 || true
    fi
  fi
  output=$($lib.new/cairn version 2>&1) || fail "the new version fails to run: $output"
  settings=/etc/cairn/cairn.toml
  [ -e $settings ] || settings=$lib.new/cairn.toml
  # Removing a package keeps the settings file but deletes this directory if it is empty.
  mkdir -p /etc/cairn/zones
  output=$($lib.new/cairn server --check-config -c $settings 2>&1) || fail "$output"
  # A running service has its own user and variables.
  output=$(sh $lib.new/check-settings.sh 2>&1) || fail "$output"
  trap - EXIT
  rm $lib.new.tgz
  emit ready
}

check_back() { output=$(sh -c "$(cat)" $lib.old/check-settings.sh 2>&1) || fail "$output"; }

members() { $lib/cairn cluster status -o json || true; }

add_etcd() {
  mkdir -p -m 700 $run
  cat >$run/etcd-server.deb
  # Keep Debian from starting its default etcd service.
  systemctl --runtime --quiet mask etcd
  if [ -s $run/etcd-server.deb ]; then
    output=$(dpkg -i $run/etcd-server.deb 2>&1) || fail "etcd-server: $(emit "$output" | tail -n 1)"
  else
    output=$(apt-get install -qq -y --no-install-recommends etcd-server 2>&1) ||
      fail "cannot install etcd-server: $(emit "$output" | grep '^E:' | head -n 1)"
  fi
  systemctl --quiet disable etcd 2>/dev/null || true
  systemctl --runtime --quiet unmask etcd
  rm $run/etcd-server.deb
}

# The package's own service stays inactive, because it has no configuration or is not enabled.
add_keepalived() {
  if command -v apt-get >/dev/null; then
    set -- env DEBIAN_FRONTEND=noninteractive apt-get install -qq -y --no-install-recommends
  else
    set -- dnf install -q -y
  fi
  output=$("$@" keepalived 2>&1) || fail "cannot install keepalived: $(emit "$output" | tail -n 1)"
}

cluster() { output=$($lib/cairn cluster "$@" 2>&1) || fail "$output"; }

found() { cluster init "$1"; }

float() { cluster float "$1"; }

token() {
  cluster token "$1"
  emit "${output##* }"
}

join() {
  cluster join "$1" --address "$2" --token-file -
  emit "$output"
}

# The file contains the new CA key, so it is written only to /run, which is in memory.
trust_ca() {
  mkdir -p -m 700 $run
  cd $run
  trap 'rm -f $run/new-ca.pem' EXIT
  (umask 077 && cat >new-ca.pem)
  if [ -s new-ca.pem ]; then cluster replace-ca new-ca.pem; else cluster replace-ca && cat new-ca.pem; fi
}

finish_ca() { cluster replace-ca --finish; }

# Runs in its own unit, so that the swap completes even if the connection is lost.
start() {
  mkdir -p -m 700 $run
  cat >$run/deploy.sh
  : >$run/log
  systemd-run --quiet --collect --unit=cairn-deploy --property=TimeoutStopSec=5 \
    sh $run/deploy.sh exchange "$@"
  follow
}

# The last line begins with `end`.
follow() {
  exec 3<$run/log
  while :; do
    while read -r line <&3; do
      emit "$line"
      case "$line" in end*) exit ;; esac
    done
    is_deploying || [ "$(tail -n 1 $run/log | cut -c 1-3)" = end ] || fail 'the deployment was interrupted on this host'
    sleep 0.2
  done
}

# exchange DIR WHO: swaps the installed tree with the tree in DIR.
exchange() {
  other=$1
  exec >>$run/log 2>&1
  trap 'emit "end failed"' EXIT
  before=
  [ ! -e $lib ] || before=$(version $lib)
  is_new=
  [ -e /etc/cairn/cairn.toml ] || is_new=yes
  # The mark moves with its tree, so that a repeated rollback does not return to that tree.
  if [ "$other" = $lib.old ] && [ -e $lib ]; then touch $lib/rejected; else rm -f $lib/rejected; fi
  logger -t cairn-deploy "$2 replaces '$before' with '$(version "$other")'"
  if [ "$other" = $lib.new ] && [ -e /etc/cairn/etcd.yaml ]; then
    $lib.new/cairn cluster update-etcd-yaml >/dev/null || true
  fi
  if [ -n "$before" ] && ! is_on is-enabled && ! is_started; then
    swap
    systemctl daemon-reload
    emit 'the service was stopped and disabled, so it is not started'
  else
    save
    swap
    [ -n "$before" ] || systemctl --quiet enable cairn
    if ! restart; then
      emit 'the server did not become ready; last lines of its log:'
      journalctl -u cairn -n 10 --no-pager -o cat || true
      roll_back
      trap - EXIT
      emit 'end back'
      exit
    fi
  fi
  # After a rollback, any .new tree is an unused upload from an earlier deployment.
  # A stopped host gets the same version again, which must not displace the target of a rollback.
  if [ "$other" = $lib.old ] || [ "$before" = "$(version $lib)" ]; then
    rm -rf $lib.new
  elif [ -e $lib.new ]; then
    rm -rf $lib.old
    mv $lib.new $lib.old
  fi
  trap - EXIT
  emit 'end done'
}

is_on() { systemctl --quiet "$1" cairn.service; }
# `is-active` fails while the server is still loading its data.
is_started() { is_on is-active || [ "$(systemctl show -p ActiveState --value cairn.service)" = activating ]; }

# A first installation has only the new tree.
swap() { if [ -e $lib ]; then sh $lib/swap.sh "$other"; else sh "$other/swap.sh" "$other"; fi; }

save() {
  is_started || return 0
  emit 'backing up the data'
  # Versions before 0.5.0 would write through a link in the data directory. `mv -T` replaces a link.
  saved=/var/lib/cairn-before-update.backup
  for _ in 1 2 3; do
    if timeout 60 $lib/cairn backup $saved >/dev/null && mv -fT $saved /var/lib/cairn/before-update.backup; then return 0; fi
    sleep 1
  done
  rm -f $saved $saved.part
  emit 'warning: the backup failed; continuing without one'
}

restarts() { systemctl show -p NRestarts --value cairn; }

restart() {
  systemctl daemon-reload
  emit "starting $(version $lib)"
  systemctl restart cairn || return 1
  last=$(($(restarts) + 5))
  $lib/cairn health --wait $ready_s >/dev/null &
  health_pid=$!
  while kill -0 $health_pid 2>/dev/null; do
    # Stop waiting for a server that keeps crashing.
    if is_on is-failed || [ "$(restarts)" -ge $last ]; then kill $health_pid; fi
    sleep 0.5
  done
  wait $health_pid
}

roll_back() {
  if [ -n "$before" ]; then
    swap
    restart || emit 'the previous version did not become ready either'
  else
    sh $lib/uninstall.sh >/dev/null
    [ -z "$is_new" ] || rm -f /etc/cairn/cairn.toml
    emit 'removed the failed installation'
  fi
  rm -rf $lib.new
}

what=$1
shift
case "$what" in
look | lock | put | check_back | members | add_etcd | follow | exchange) "$what" "$@" ;;
found | token | join | trust_ca | finish_ca | add_keepalived | float) "$what" "$@" ;;
switch) start $lib.new "$@" ;;
back) start $lib.old "$@" ;;
*) fail "unknown action: $what" ;;
esac
