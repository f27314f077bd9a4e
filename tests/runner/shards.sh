# shellcheck shell=bash
# Sourced by tests/run and deploy/release: reads shards.txt, and records which shards have passed.
# Only a release reads these records. No run skips a test because of them.

# names_in PATTERN: of the runs ci, full or part.
names_in() { awk -v run="^($1)\$" '!/^#/ && $2 ~ run { print $1 }' tests/runner/shards.txt; }

row_of() { awk -v name="$1" '!/^#/ && $1 == name' tests/runner/shards.txt | tr -s ' '; }
preset_of() { row_of "$1" | cut -d ' ' -f 3; }
mode_of() { row_of "$1" | cut -d ' ' -f 4; }
needs_of() { row_of "$1" | cut -d ' ' -f 5-; }

# Prints nothing if files differ from the commit, or outside a checkout.
clean_commit() {
  local changes
  changes=$(git --git-dir=.git --work-tree=. status --porcelain 2>/dev/null) || return 0
  [[ $changes ]] || git rev-parse HEAD
}

# record_of COMMIT SHARD: the file that exists if the shard's last run on the commit has passed.
record_of() { echo "build/passed/$1/$2"; }

unrecorded_shards() {
  local commit name
  commit=$(clean_commit)
  for name in $(names_in 'ci|full'); do
    [[ -e $(record_of "$commit" "$name") ]] || echo "$name"
  done
}
