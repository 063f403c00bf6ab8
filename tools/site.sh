#!/usr/bin/env bash
# Builds the game, playground, lessons, and guide as a static site.
#
#     tools/site.sh [CARGO ARGS FOR THE WASM BUILD]
#
#     target/site/index.html         "Catch the old value"
#     target/site/playground.html    the playground and the lessons
#     target/site/guide/             the guide
#
# Requires mdBook and the wasm32-unknown-unknown Rust target.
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
