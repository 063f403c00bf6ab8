#!/bin/sh
# Reproduces the client compatibility table in docs/src/reference/server.md. Requires Node.js 26
# or later and access to the npm registry.
#
#     EDGELAG_BINARY=$PWD/target/release/edgelag tools/npm/clients/run.sh DIR [VITEST ARGS]
#
# The dependencies are large, so the script caches them in DIR, which should be outside the repo.
set -eu
: "${EDGELAG_BINARY:?set it to the absolute path of the program}" "${1:?name a folder for the packages}"
here=$(cd "$(dirname "$0")" && pwd)
mkdir -p "$1"
cd "$1"
shift
cp "$here"/*.js "$here/wrangler.toml" .
if ! cmp -s "$here/package.json" installed.json; then
    cp "$here/package.json" .
    # Skip peer dependencies, since OpenNext's cache works without Next.js.
    npm install --legacy-peer-deps --ignore-scripts --no-audit --no-fund
    cp package.json installed.json
fi
rm -rf node_modules/edgelag
mkdir node_modules/edgelag
cp -R "$here/../package.json" "$here/../lib" node_modules/edgelag
WRANGLER_SEND_METRICS=false exec npx vitest run --reporter verbose "$@"
