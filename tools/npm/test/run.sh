#!/usr/bin/env bash
# Runs the npm tests, then runs the example from test-a-worker.md in an empty project. The example
# must fail and explain the stale read.
#
# usage: run.sh BINARY
set -euo pipefail
binary=$(realpath "$1")
cd "$(dirname "$0")/.."
if ! command -v npm >/dev/null; then
  echo "these tests need npm" >&2
  exit 1
fi

# Exits with an error unless the `output` file contains the string $1.
expect_output() {
  if ! grep -qF "$1" output; then
    echo "the output lacks: $1"
    exit 1
  fi
}

# Prints the first JavaScript code block in the Markdown file $1.
first_example() {
  awk '/^```js/ { inside = 1; next } inside && /^```/ { exit } inside' "$1"
}
EDGELAG_BINARY=$binary node --test test/*.test.js

work_dir=$(mktemp -d)
trap 'rm -rf "$work_dir"' EXIT
scripts/pack.js "$work_dir/packages" "$binary"
mkdir "$work_dir/project"
first_example ../../docs/src/how-to/test-a-worker.md >"$work_dir/project/theme.test.js"
cp test/own-scenario.{js,toml} "$work_dir/project"

cd "$work_dir/project"
unset EDGELAG_BINARY EDGELAG_URL
# --prefix keeps npm from picking up a project in a parent directory.
npm install -D --prefix . --prefer-offline --no-audit --no-fund \
  ../packages/*.tgz vitest@5.1.2

# Raise the timeout, since a debug build needs over 10 s of CPU time to explain the stale read.
NO_COLOR=1 npx vitest run --hookTimeout 300000 2>&1 | tee output || true
expect_output "1 failed"
expect_output "expected 'light' to be 'dark'"
expect_output 'Stale read of "theme" in NRT'
expect_output "Durable Object"

# A test must get the scenario it requests, even when a shared server is already running.
rm theme.test.js
mv own-scenario.js own-scenario.test.js
npx vitest run --testTimeout 60000

# The suite has no binding, so `edgelag test` exits with code 2 after the first run.
npx edgelag test -- npx vitest run --testTimeout 60000 2>&1 | tee output || true
expect_output "The suite passed"

echo 'export default { test: { globalSetup: "edgelag/vitest/setup" } };' >vitest.config.mjs
npx vitest run --testTimeout 60000
