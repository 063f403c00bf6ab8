#!/bin/sh
# Builds the engine for browsers. With it, the pages of `edgelag play` need no server:
#
#   rustup target add wasm32-unknown-unknown
#   tools/wasm/build.sh
#   edgelag play --only-playground --engine target/wasm/engine.wasm -o playground.html
#
# Arguments go to cargo: where there is no prebuilt standard library, `-Zbuild-std=std,panic_abort`
# builds it.
set -eu
cd "$(dirname "$0")/../.."
target=${CARGO_TARGET_DIR:-target/wasm}

# The parser of scenarios and `serde` recurse deeper than the default stack of 1 MiB permits. Less
# inlining saves bytes.
stack="-C link-arg=-zstack-size=8388608"
inlining="-C llvm-args=-inline-threshold=185"
export CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUSTFLAGS="$stack $inlining"
CARGO_TARGET_DIR=$target cargo build --manifest-path tools/wasm/Cargo.toml \
  --release --target wasm32-unknown-unknown "$@"
mkdir -p target/wasm
cp "$target/wasm32-unknown-unknown/release/edgelag_wasm.wasm" target/wasm/engine.wasm
