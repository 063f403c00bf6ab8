#!/usr/bin/env bash
# The tests that .ci/run leaves out: long statistics, the engine for browsers, a Slurm cluster, Dask,
# Ray, MPI, Cloudflare's tools, predictions beside real stores, and coverage-guided fuzzing. Run them before a release, and when the
# model changes. They take about two hours, and need root on a Debian machine, actionlint, cargo-fuzz and the target wasm32-unknown-unknown.
set -euo pipefail
cd "$(dirname "$0")/.."

. .ci/install
actionlint
tools/wasm/build.sh "$@"
slurm=$(tools/slurm/one-machine.sh)
trap 'kill $slurm 2>/dev/null || true' EXIT
cargo test --release --workspace --all-features -- --include-ignored
tools/fuzz/guided/run.py 900 scenario trace measurements history
target=$(realpath "${CARGO_TARGET_DIR:-target}")
export EDGELAG=$target/release/edgelag
tools/python/check.sh "$EDGELAG" "$target/wheel-tools" --engines
tools/interruptions.py 100 --edgelag "$EDGELAG"

# This tests the versions for the Node.js in PATH. Repeat it with Node.js 20, or with 22 or later.
tools/npm/test/integrations/run.sh "$EDGELAG"

tools/validation/install.sh redis-server nginx-light postgresql
python3 -m unittest discover -v -s tools/validation/tests -t tools/validation
tools/validation/validate.py --edgelag "$EDGELAG" --short
tools/validation/as_user.py --edgelag "$EDGELAG" redis-replica postgres nginx-ttl
