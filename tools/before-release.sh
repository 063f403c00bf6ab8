#!/usr/bin/env bash
# The checks that .ci/run leaves out. Run them before a release, and when the model changes.
#
#     tools/before-release.sh [ARGUMENTS OF CARGO FOR THE ENGINE FOR BROWSERS]
#
# They take about two hours on two cores. They need root on a Debian machine, actionlint, mdBook,
# cargo-fuzz and the Rust target wasm32-unknown-unknown. The first check that fails ends the script.
set -euo pipefail
cd "$(dirname "$0")/.."

for program in actionlint mdbook cargo-fuzz; do
  if ! command -v "$program" >/dev/null; then
    echo "$0: $program is not installed" >&2
    exit 2
  fi
done

. .ci/install
. .ci/step
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
export EDGELAG=$target/release/edgelag

# The workflows, and the published pages with the engine for browsers.
step actionlint
step tools/site.sh "$@"

# Predictions against real stores. They come early, because a busy machine can make them fail.
step cargo test --release --workspace --all-features --no-run
tools/validation/install.sh redis-server nginx-light postgresql
step python3 -m unittest discover -v -s tools/validation/tests -t tools/validation
step tools/validation/validate.py --edgelag "$EDGELAG" --short
step tools/validation/as_user.py --edgelag "$EDGELAG" redis-replica postgres nginx-ttl

# All tests of Rust, with the long statistics and a Slurm cluster.
slurm=$(tools/slurm/one-machine.sh)
trap 'kill $slurm 2>/dev/null || true' EXIT
step cargo test --release --workspace --all-features -- --include-ignored

# The pages in Chromium, including one that runs the WebAssembly engine.
step npm test --prefix tests/browser
step npm run before-release --prefix tests/browser

# Dask, Ray, MPI and submitit; signals at random moments.
step tools/python/check.sh "$EDGELAG" "$target/wheel-tools" --engines
step tools/interruptions.py 100 --edgelag "$EDGELAG"

# Cloudflare's tools, in the versions for the Node.js in PATH. Those for Node.js 20 differ from later ones.
step tools/npm/test/integrations/run.sh "$EDGELAG"

# Coverage-guided fuzzing: 15 minutes of one core for each reader of input.
step xargs -n 1 -P "$(nproc)" tools/fuzz/run.py 900 <<<"scenario trace measurements history"

echo "all: $SECONDS s"
