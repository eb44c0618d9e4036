#!/bin/sh
# A minimal systemd-run and systemctl for the persistent pod (stay.sh). It supports what faults need for their timers and loops. A unit is a
# process group whose ID is stored in a file. The host has no other units.
units=/run/holdfast-units

is_active() { [ -s "$units/$1" ] && kill -0 "$(cat "$units/$1")" 2> /dev/null; }

# Usage: start UNIT COMMAND... The command inherits neither the environment nor the lock of its caller.
start() {
  ! is_active "$1" || { echo "$1 is running already" >&2 && exit 1; }
  file=$units/$1
  shift
  env -i PATH="$PATH" setsid sh -c '"$@"; rm -f "$0"' "$file" "$@" < /dev/null > /dev/null 2>&1 9>&- &
  echo $! > "$file"
}

stop() {
  is_active "$1" || return 0
  group=$(cat "$units/$1")
  for signal in TERM KILL; do
    kill -$signal "$group" "-$group" 2> /dev/null
    for _ in $(seq 30); do pgrep -g "$group" -r DRST > /dev/null || break 2; sleep 0.1; done
  done
  rm -f "$units/$1"
}

if [ "${0##*/}" = systemd-run ]; then
  after=
  while :; do
    case $1 in --unit=*) unit=${1#*=} ;; --on-active=*) after=${1#*=} ;; --*) ;; *) break ;; esac
    shift
  done
  if [ -n "$after" ]; then
    start "$unit.timer" sh -c 'sleep "$0" && systemd-run "$@"' "$after" "--unit=$unit" "$@"
    exit
  fi
  # As in systemd, two dollar signs stand for one.
  for word; do shift && set -- "$@" "$(printf %s "$word" | sed 's/[$][$]/$/g')"; done
  start "$unit" "$@"
  exit
fi

verb=$1 say=echo
for word; do case $word in --quiet) say=: ;; --*) ;; *) unit=${word%.service} ;; esac; done
case $verb in
  stop) stop "$unit" ;;
  is-active) if is_active "$unit"; then $say active; else $say inactive && exit 3; fi ;;
  # The pod only starts after the host has booted, so the system always counts as running.
  is-system-running) $say running ;;
  enable) touch /var/lib/holdfast/access/kept ;;
  daemon-reload | reset-failed | list-units | list-timers) ;;
  *) echo "systemctl $verb: this host has no systemd" >&2 && exit 1 ;;
esac
