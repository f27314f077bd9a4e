#!/usr/bin/env bash
# Builds ./scenarios. All checkouts share the compiled dependencies.
set -euo pipefail
export CARGO_TARGET_DIR=${XDG_CACHE_HOME:-$HOME/.cache}/warren/cargo
mkdir -p "${CARGO_TARGET_DIR%/*}"
exec 9> "$CARGO_TARGET_DIR.lock"
flock 9
# Cargo compares only modification times, so it might keep another checkout's program.
touch src/main.rs
cargo build --locked --offline --quiet
cp "$CARGO_TARGET_DIR/debug/scenarios" .
