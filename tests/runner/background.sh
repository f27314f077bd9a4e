# shellcheck shell=bash
# Sourced by stages.sh: runs one command on the CPU time that everything else leaves unused.

background_pid=
# Where the kernel schedules sessions as groups, the session needs a low priority too.
# shellcheck disable=SC2016
at_low_priority=(setsid bash -c
  '{ echo 19 > /proc/self/autogroup; } 2>/dev/null; exec chrt --idle 0 "$@"' -)

# start_background LOG COMMAND...
start_background() {
  background_log=$1
  shift
  "${at_low_priority[@]}" "$@" > "$background_log" 2>&1 &
  background_pid=$!
}

# Prints the command's output until it ends.
follow_background() {
  tail -n +1 -f --pid "$background_pid" "$background_log"
}

# Returns the command's exit status.
finish_background() {
  local pid=$background_pid
  background_pid=
  wait "$pid"
}

stop_background() {
  [[ -z $background_pid ]] || kill -- "-$background_pid" 2>/dev/null || true
}
