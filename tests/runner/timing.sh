# shellcheck shell=bash
# Sourced by tests/run and .ci/run: measures their phases, and prints where the time went.

# Whichever script sources this first prints the report.
if [[ -z ${WARREN_TEST_PHASES:-} ]]; then
  WARREN_TEST_PHASES=$(mktemp)
  export WARREN_TEST_PHASES
  owns_report=1
else
  owns_report=0
fi

# Ends the current phase and begins the named one.
phase() {
  local ticks  # of all cores since the boot: idle, and in total
  ticks=$(awk '/^cpu / { for (i = 2; i <= 9; i++) all += $i; printf "%.0f %.0f", $5 + $6, all }' \
    /proc/stat)
  echo "$(date +%s) $ticks $1" >> "$WARREN_TEST_PHASES"
}

# Prints the time of each phase, and the ten slowest tests in the given folders of results.
report_times() {
  ((owns_report)) || return 0
  phase end
  echo "Time of each phase, and the share of the CPU that was idle:"
  awk 'function row(from, to, name,  a, b, seconds) {
         split(from, a); split(to, b); seconds = b[1] - a[1]
         printf "  %3d:%02d  %3d %%  %s\n", seconds / 60, seconds % 60,
           100 * (b[2] - a[2]) / (b[3] - a[3] + 1), name
       }
       NR == 1 { first = $0 }
       NR > 1 { row(last, $0, name) }
       { last = $0; name = substr($0, length($1 $2 $3) + 4) }
       END { row(first, last, "total") }' "$WARREN_TEST_PHASES"
  rm -f "$WARREN_TEST_PHASES"
  echo "The ten slowest tests:"
  find "$@" -name '*.xml' -exec cat {} + |
    sed -n 's/^[[:space:]]*<testcase name="\([^"]*\)".* time="\([0-9.]*\)".*/\2 \1/p' |
    sort -rn | awk 'NR <= 10 { printf "  %3d:%02d  %s\n", $1 / 60, $1 % 60, $2 }'
}
