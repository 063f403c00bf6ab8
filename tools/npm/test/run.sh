#!/usr/bin/env bash
# Runs the tests of the package. Then follows the guide in an empty folder: two commands and one
# file must give a failing test with its explanation.
#
# usage: run.sh PROGRAM
set -euo pipefail
program=$(realpath "$1")
cd "$(dirname "$0")/.."
if ! command -v npm >/dev/null; then
  echo "these tests need npm" >&2
  exit 1
fi

# Fails unless the file `output` contains a text.
expect_output() {
  if ! grep -qF "$1" output; then
    echo "the output lacks: $1"
    exit 1
  fi
}

# Prints the first block of JavaScript in a page of the guide.
first_example() {
  awk '/^```js/ { inside = 1; next } inside && /^```/ { exit } inside' "$1"
}
EDGELAG_BINARY=$program node --test test/*.test.js

folder=$(mktemp -d)
trap 'rm -rf "$folder"' EXIT
scripts/pack.js "$folder/packages" "$program"
mkdir "$folder/project"
first_example ../../docs/src/how-to/test-a-worker.md >"$folder/project/theme.test.js"
cp test/own-scenario.{js,toml} "$folder/project"

cd "$folder/project"
unset EDGELAG_BINARY EDGELAG_URL
# Without --prefix, npm would use a project in a folder above, if there is one. --legacy-peer-deps
# saves the look-up of Vitest's many optional peers.
npm install -D --prefix . --legacy-peer-deps --prefer-offline --no-audit --no-fund \
  ../packages/*.tgz vitest@4.1.12

# In a debug build, the explanation takes more than 10 s of CPU time.
NO_COLOR=1 npx vitest run --hookTimeout 300000 2>&1 | tee output || true
expect_output "1 failed"
expect_output "expected 'light' to be 'dark'"
expect_output 'Stale read of "theme" in NRT'
expect_output "Durable Object"

# A test gets the scenario that it asks for, also if the package has started a server for all tests.
rm theme.test.js
mv own-scenario.js own-scenario.test.js
npx vitest run --testTimeout 60000

# The suite has no binding, so `edgelag test` ends with code 2 after the first run.
npx edgelag test -- npx vitest run --testTimeout 60000 2>&1 | tee output || true
expect_output "The suite passed"

echo 'export default { test: { globalSetup: "edgelag/vitest/setup" } };' >vitest.config.mjs
npx vitest run --testTimeout 60000
