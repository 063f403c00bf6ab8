#!/usr/bin/env bash
# Builds the game, the playground with the lessons, and the guide as static pages for any web server.
#
#     tools/site.sh [ARGUMENTS OF CARGO FOR THE ENGINE]
#
#     target/site/index.html         "Catch the old value"
#     target/site/playground.html    the playground and the lessons
#     target/site/guide/             the guide
#
# It needs mdBook, and the Rust target wasm32-unknown-unknown for the engine.
set -euo pipefail
cd "$(dirname "$0")/.."

site=$PWD/target/site
rm -rf "$site"
mkdir -p "$site"

mdbook build docs --dest-dir "$site/guide"
tools/wasm/build.sh "$@"

play() {
  cargo run --locked --quiet -- play --engine target/wasm/engine.wasm "$@"
}
play --playground playground.html --out "$site/index.html"
play --only-playground --out "$site/playground.html"
