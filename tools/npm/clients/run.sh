#!/bin/sh
# Repeats the table in docs/src/reference/server.md. Needs Node.js 22.22 or newer, and npm's
# registry.
#
#     EDGELAG_BINARY=$PWD/target/release/edgelag tools/npm/clients/run.sh FOLDER [ARGUMENTS OF VITEST]
#
# The packages are large, so they are installed into FOLDER, outside the repository, and only once.
set -eu
: "${EDGELAG_BINARY:?set it to the absolute path of the program}" "${1:?name a folder for the packages}"
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$1"
cd "$1"
shift
cp "$here"/*.js "$here/wrangler.toml" .
if ! cmp -s "$here/package.json" installed.json; then
    cp "$here/package.json" .
    # Without peers: OpenNext's cache does not need Next.js.
    npm install --legacy-peer-deps --ignore-scripts --no-audit --no-fund
    cp package.json installed.json
fi
rm -rf node_modules/edgelag
mkdir node_modules/edgelag
cp -R "$here/../package.json" "$here/../lib" node_modules/edgelag
WRANGLER_SEND_METRICS=false exec npx vitest run --reporter verbose "$@"
