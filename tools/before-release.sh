#!/usr/bin/env bash
# Runs what a release adds to `.ci/run nightly`: its artifacts, real systems, and the fuzzers.
#
#     tools/before-release.sh             install the tools, and run every stage
#     tools/before-release.sh STAGE...    run only these stages
#
# Every stage together takes about two hours on two cores, and the first failure stops the run. Requires root on
# Debian, actionlint, mdBook, cargo-deny, cargo-fuzz, and the wasm32-unknown-unknown Rust target.
set -euo pipefail
cd "$(dirname "$0")/.."

. .ci/step
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
export EDGELAG=$target/release/edgelag

# Validation comes early, since background load makes it flaky. The suite and browser tests use the site's engine.
stages=(site dependencies crates validation suite browser integrations fuzz)

# Lints the GitHub workflows and builds the site, including the WebAssembly engine.
stage_site() {
  step actionlint
  step tools/site.sh
}

stage_dependencies() {
  step cargo deny check
}

# Checks that each crate builds from its own package.
stage_crates() {
  step cargo package --locked --workspace
}

# Validates predictions against real stores.
stage_validation() {
  build_binary
  tools/validation/install.sh redis-server nginx-light postgresql
  step python3 -m unittest discover -v -s tools/validation/tests -t tools/validation
  step tools/validation/validate.py --edgelag "$EDGELAG" --short
  step tools/validation/as_user.py --edgelag "$EDGELAG" redis-replica postgres nginx-ttl
}

# Repeats the pre-merge tests in the release profile, and adds those that need Slurm or the WebAssembly engine.
stage_suite() {
  start_slurm
  step cargo nextest run --release --profile pre-merge --run-ignored all
  step cargo nextest run --release --profile release --run-ignored all
}

# Tests the pages in Chromium, with the release binary and with the WebAssembly engine.
stage_browser() {
  build_binary
  step npm test --prefix tests/browser
  step npm run wasm --prefix tests/browser
}

# Tests Dask, Ray, MPI, submitit, and Cloudflare's tools.
stage_integrations() {
  build_binary
  start_slurm
  step tools/python/check.sh "$EDGELAG" "$target/wheel-tools" --engines
  step tools/npm/test/integrations/run.sh "$EDGELAG"
}

# Fuzzes each input parser for 15 minutes on one core.
stage_fuzz() {
  step xargs -n 1 -P "$(nproc)" tools/fuzz/run.py 900 <<<"scenario trace measurements history"
}

build_binary() {
  step cargo build --release
}

# Starts a one-node cluster on the first call, and stops it when the script exits.
slurm=
start_slurm() {
  if [ -z "$slurm" ]; then
    slurm=$(tools/slurm/one-machine.sh)
    trap 'kill $slurm 2>/dev/null || true' EXIT
  fi
}

if (($# > 0)); then
  . .ci/env
  check_stages "$@"
  run_stages "$@"
  exit
fi

for program in actionlint mdbook cargo-deny cargo-fuzz; do
  if ! command -v "$program" >/dev/null; then
    echo "$0: $program is not installed" >&2
    exit 2
  fi
done

. .ci/install
run_stages "${stages[@]}"
