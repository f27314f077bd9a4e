# shellcheck shell=bash
# Sourced by tests/run: the stages of each run, cheapest first. A stage is one call of ctest, which
# starts only when all its programs are built. A failed stage does not stop the run.

# shellcheck source=/dev/null
source tests/runner/background.sh

# begin_run PRESET: however the script ends after this, it prints the summary.
begin_run() {
  preset=$1
  results=$PWD/build/$preset/results
  rm -rf "$results"
  mkdir -p "$results"
  # GoogleTest's folder for temporary files. Fixed names in it would collide between runs and users.
  TEST_TMPDIR=$(mktemp -d)/
  export TEST_TMPDIR
  is_complete=0
  trap summarise EXIT
  cores=$(nproc)
  # Most suites wait more than they compute. The limit on time keeps a hang from blocking the run.
  # The summary finds skips in the output, so that must be complete and without colours.
  ctest=(ctest -j "${WARREN_TEST_JOBS:-$((cores + 2))}" --timeout 900 --output-on-failure
    --no-tests=error --test-output-size-passed 10000000 --test-output-size-failed 10000000
    --test-output-truncation head)
  export PY_COLORS=0 RUFF_NO_CACHE=true
  export ASAN_OPTIONS=${ASAN_OPTIONS:-allow_addr2line=1}
  export UBSAN_OPTIONS=${UBSAN_OPTIONS:-print_stacktrace=1}
  # Tests kill nodes and ignore their output, so the thread sanitizer's reports go to files.
  export TSAN_OPTIONS="suppressions=$PWD/tests/runner/tsan_suppressions.txt log_path=$results/race"
  TSAN_OPTIONS+=" ignore_noninstrumented_modules=1"
}

end_run() {
  is_complete=1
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
  report_times "build/$preset"
  exec python3 tests/runner/summary.py "$results"
}

# configure PRESET
configure() {
  if [[ -f build/$1/build.ninja ]]; then
    ninja -C "build/$1" build.ninja >/dev/null  # targets and tests may have changed
  else
    echo "Configuring $1 ..."
    cmake --preset "$1" --log-level=WARNING
  fi
}

# build PRESET [TARGET...]
build() {
  phase "build $1"
  configure "$1" || return
  echo "Building $1 ..."
  ninja -C "build/$1" -j "${WARREN_BUILD_JOBS:-$cores}" "${@:2}"
}

# build_for_suites PRESET: leaves out the programs that no suite of real nodes uses.
build_for_suites() {
  local listed targets
  configure "$1" && listed=$(python3 tests/runner/suite_targets.py "build/$1") || return
  mapfile -t targets <<<"$listed"
  build "$1" "${targets[@]}"
}

# stage NAME PRESET CTEST_ARGUMENT...
stage() {
  phase "$1"
  echo "== $1 =="
  "${ctest[@]}" --test-dir "build/$2" --output-junit "$results/$1.xml" "${@:3}" ||
    record_failure "$1"
}

# Like stage, but each test has the machine to itself, and its limits on times and rates apply.
timed_stage() {
  WARREN_TEST_TIMING=1 stage "$@" -j 1
}

# stage_in_own_build NAME PRESET TARGET CTEST_ARGUMENT...
stage_in_own_build() {
  if build "$2" "$3"; then
    stage "$1" "$2" "${@:4}"
  else
    record_failure "build $2"
  fi
}

run_codecs() {
  stage_in_own_build "codecs under sanitizers" codecs-asan codec_tests -L '^codecs$' "$@"
}

run_fuzzers() {
  stage_in_own_build fuzzing fuzz fuzzers -L '^fuzz$' -j "$cores" "$@"
}

# Every run begins with these stages. The arguments are for ctest.
lint_build_and_test_units() {
  unset WARREN_TEST_TIMING
  phase configure
  configure "$preset"
  stage lint "$preset" -L '^tidy$' -LE '^clang-tidy$' "$@"
  build "$preset"
  stage "unit tests and scenarios" "$preset" -L '^(unit|scenario)$' "$@"
}

# The suites are all tests that belong to no other stage, so that none can be forgotten. Those that
# need the released server would start last if ctest built it among them.
computing='^(simulation|clang-tidy)$'
release='^cluster_released_program$'
not_suites='tidy|clang-tidy|unit|scenario|simulation'
without_release=(-E "$release" --fixture-exclude-setup released)

run_quick() {
  lint_build_and_test_units -C Quick
  stage "quick suites" "$preset" -C Quick -L '^quick$' -LE '^(tidy|unit|scenario)$'
}

run_default() {
  local computed="simulation and clang-tidy"
  lint_build_and_test_units
  run_codecs
  stage "released server" "$preset" -R "$release"
  # This ctest starts in another directory, so that it has log files of its own.
  start_background "$results/background.log" "${ctest[@]}" --test-dir "build/$preset/tests" \
    --output-junit "$results/$computed.xml" -L "$computing" -j "$cores" --timeout 3600
  stage suites "$preset" -LE "^($not_suites)\$" "${without_release[@]}"
  phase "the rest of the $computed"
  echo "== $computed =="
  finish_background || record_failure "$computed"
}

run_full() {
  lint_build_and_test_units -C Full
  run_codecs
  stage "simulation and clang-tidy" "$preset" -C Full -L "$computing" -j "$cores" --timeout 3600
  stage "released server" "$preset" -R "$release"
  stage suites "$preset" -C Full -LE "^($not_suites|timing)\$" "${without_release[@]}"
  timed_stage timing "$preset" -C Full -L '^timing$' "${without_release[@]}"
  run_fuzzers
  stage_in_own_build "quick tests under sanitizers" asan-ubsan all -C Quick \
    -L '^(unit|scenario|quick)$' -LE 'tidy$' -j "$cores"
  if build_for_suites tsan; then
    stage "data races" tsan -R '^cluster_(line_protocol|ready|random_faults)$' -j 1
  else
    record_failure "build tsan"
  fi
  build no-unity || record_failure "build no-unity"
}

# run_selection RUN "LAYER..." [CTEST_ARGUMENT...]: without layers, ctest selects among all tests.
run_selection() {
  local run=$1 layers=$2 labels='' layer runner=stage options=()
  shift 2
  [[ $run != full && ${WARREN_TEST_TIMING:-} != 1 ]] || runner=timed_stage
  [[ $run != full ]] || options=(-C Full)
  for layer in $layers; do
    case $layer in
      codecs) run_codecs "$@"; continue ;;
      fuzz) run_fuzzers "$@"; continue ;;
      bench) continue ;;
      overload | timing) options=(-C Full) runner=timed_stage ;;
      clients | containers | packages) options=(-C Full) ;;
    esac
    labels+="|$layer"
  done
  if [[ $labels || ! $layers ]]; then
    case $labels in
      '|tidy') build "$preset" proto_sources ;;  # linters only read sources
      '' | *unit* | *scenario* | *simulation*) build "$preset" ;;
      *) build_for_suites "$preset" ;;
    esac
    "$runner" tests "$preset" "${options[@]}" ${labels:+-L "^(${labels#|})\$"} "$@"
  fi
  if [[ $layers == *bench* ]]; then
    build_for_suites "$preset"
    timed_stage benchmarks "$preset" -C Bench -L '^bench$' --verbose "$@"
  fi
}
