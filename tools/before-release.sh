#!/usr/bin/env bash
# Runs the checks that .ci/run skips. Use it before a release and after changing the model.
#
#     tools/before-release.sh [CARGO ARGS FOR THE WASM BUILD]
#
# Takes about two hours on two cores and stops at the first failure. Requires root on Debian,
# actionlint, mdBook, cargo-deny, cargo-fuzz, and the wasm32-unknown-unknown Rust target.
set -euo pipefail
cd "$(dirname "$0")/.."

for program in actionlint mdbook cargo-deny cargo-fuzz; do
  if ! command -v "$program" >/dev/null; then
    echo "$0: $program is not installed" >&2
    exit 2
  fi
done

. .ci/install
. .ci/step
target=$(realpath -m "${CARGO_TARGET_DIR:-target}")
export EDGELAG=$target/release/edgelag

# Lint the GitHub workflows and build the site, including the WebAssembly engine.
step actionlint
step tools/site.sh "$@"

# Audit the dependencies, and check that each crate builds from its own package.
step cargo deny check
step cargo package --locked --workspace

# Validate predictions against real stores. Do this early, since background load makes it flaky.
step cargo test --release --workspace --all-features --no-run
tools/validation/install.sh redis-server nginx-light postgresql
step python3 -m unittest discover -v -s tools/validation/tests -t tools/validation
step tools/validation/validate.py --edgelag "$EDGELAG" --short
step tools/validation/as_user.py --edgelag "$EDGELAG" redis-replica postgres nginx-ttl

# Run the full Rust suite, including the slow statistical tests and the Slurm tests.
slurm=$(tools/slurm/one-machine.sh)
trap 'kill $slurm 2>/dev/null || true' EXIT
step cargo test --release --workspace --all-features -- --include-ignored

# Test the pages in Chromium, including one that runs the WebAssembly engine.
step npm test --prefix tests/browser
step npm run before-release --prefix tests/browser

# Test the Dask, Ray, MPI, and submitit integrations, then interrupt runs with randomly timed signals.
step tools/python/check.sh "$EDGELAG" "$target/wheel-tools" --engines
step tools/interruptions.py 100 --edgelag "$EDGELAG"

# Test against Cloudflare's tools. Their versions depend on whether PATH has Node.js 20 or a later release.
step tools/npm/test/integrations/run.sh "$EDGELAG"

# Fuzz each input parser for 15 minutes on one core.
step xargs -n 1 -P "$(nproc)" tools/fuzz/run.py 900 <<<"scenario trace measurements history"

echo "all: $SECONDS s"
