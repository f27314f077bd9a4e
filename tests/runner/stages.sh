# shellcheck shell=bash
# Sourced by tests/run: builds and runs shards. A stage is one call of ctest, for all selected shards
# that have the same preset and mode. A failed stage does not stop the run.

# shellcheck source=/dev/null
source tests/runner/background.sh

# begin_run TITLE [CTEST_ARGUMENT...]: however the script ends after this, it prints the summary.
begin_run() {
  results=$PWD/build/results/$1
  selection=("${@:2}")
  rm -rf "$results"
  mkdir -p "$results"
  # GoogleTest's folder for temporary files. Fixed names in it would collide between runs and users.
  TEST_TMPDIR=$(mktemp -d)/
  export TEST_TMPDIR
  is_complete=0
  records=()
  commit=$(clean_commit)
  trap summarise EXIT
  cores=$(nproc)
  # The summary finds skips in the output, so that must be complete and without colours.
  ctest=(ctest -C Full --output-on-failure --no-tests=error --no-label-summary
    --test-output-size-passed 10000000 --test-output-size-failed 10000000
    --test-output-truncation head)
  export PY_COLORS=0 RUFF_NO_CACHE=true
  export ASAN_OPTIONS=${ASAN_OPTIONS:-allow_addr2line=1}
  export UBSAN_OPTIONS=${UBSAN_OPTIONS:-print_stacktrace=1}
  # Tests kill nodes and ignore their output, so the thread sanitizer's reports go to files.
  export TSAN_OPTIONS="suppressions=$PWD/tests/runner/tsan_suppressions.txt log_path=$results/race"
  TSAN_OPTIONS+=" ignore_noninstrumented_modules=1"
  unset WARREN_TEST_TIMING
}

record_failure() {
  echo "$1" >> "$results/failed-stages.txt"
}

summarise() {
  trap - EXIT
  stop_background
  wait
  rm -rf "$TEST_TMPDIR" || true
  ((is_complete)) || record_failure "the run was interrupted or could not continue; see above"
  if compgen -G "$results/race.*" >/dev/null; then
    grep -h '^SUMMARY' "$results"/race.* | sort | uniq -c | sort -rn || true
    record_failure "the thread sanitizer has written reports to $results"
  fi
  # A shard with a missing prerequisite has not passed, even where that is no failure.
  if ((${#records[@]})) && [[ $(clean_commit) == "$commit" ]] &&
    CI=true python3 tests/runner/summary.py "$results" >/dev/null; then
    mkdir -p "${records[0]%/*}"
    touch "${records[@]}"
  fi
  report_times "$results"
  exec python3 tests/runner/summary.py "$results"
}

# build PRESET NAME...
build() {
  local names=("${@:2}")
  phase "build for ${names[*]}"
  python3 deploy/quickstart.d/build_progress.py "$1" "${names[@]/#/for-}" && return
  record_failure "build for ${names[*]}"
  return 1
}

only_results() {
  grep --line-buffered -vE '^ +Start +[0-9]+: |^(Internal ctest changing|Test project)' || true
}

# stage PRESET MODE NAME...
stage() {
  local name=${*:3}
  local command=("${ctest[@]}" -L "^(${name// /|})\$" --output-junit "$results/$name.xml")
  case $2 in
    build) return ;;
    background)
      # This ctest starts in another directory, so that it has log files of its own.
      start_background "$results/background.log" "${command[@]}" --test-dir "build/$1/tests" \
        -j "$cores" "${selection[@]}"
      in_background=$name
      return ;;
    # Most suites wait more than they compute.
    parallel) command+=(-j "${WARREN_TEST_JOBS:-$((cores + 2))}") ;;
    timed) command=(env WARREN_TEST_TIMING=1 "${command[@]}") ;;
  esac
  [[ $2 == parallel ]] || await_background
  [[ $name != bench ]] || command+=(--verbose)
  phase "$name"
  echo "== $name =="
  "${command[@]}" --test-dir "build/$1" "${selection[@]}" | only_results || record_failure "$name"
}

await_background() {
  [[ ${in_background:-} ]] || return 0
  phase "the rest of $in_background"
  echo "== $in_background =="
  follow_background | only_results
  finish_background || record_failure "$in_background"
  in_background=
}

# run_shards NAME...: in the order of shards.txt. quick is a stage of its own, to report early.
run_shards() {
  local name key keys=() preset mode names
  local -A members=()
  for name in $(names_in '.+'); do
    [[ " $* " == *" $name "* ]] || continue
    key="${WARREN_PRESET:-$(preset_of "$name")} $(mode_of "$name")"
    [[ $name != quick ]] || key+=" alone"
    [[ ${members[$key]:-} ]] || keys+=("$key")
    members[$key]+=" $name"
    [[ ! $commit || ${selection[*]}${WARREN_PRESET:-} ]] || records+=("$(record_of "$commit" "$name")")
  done
  rm -f "${records[@]}"
  for key in "${keys[@]}"; do
    read -r preset mode _ <<<"$key"
    read -ra names <<<"${members[$key]}"
    if build "$preset" "${names[@]}"; then
      stage "$preset" "$mode" "${names[@]}"
    fi
  done
  await_background
  is_complete=1
}
