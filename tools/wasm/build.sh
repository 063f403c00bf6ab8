#!/bin/sh
# Builds the WebAssembly engine, which lets `edgelag play` pages run without a server:
#
#   rustup target add wasm32-unknown-unknown
#   tools/wasm/build.sh
#   edgelag play --only-playground --engine target/wasm/engine.wasm -o playground.html
#
# Forwards its arguments to cargo. Pass `-Zbuild-std=std,panic_abort` if you don't have a prebuilt
# standard library for the target.
set -eu
cd "$(dirname "$0")/../.."
target=${CARGO_TARGET_DIR:-target/wasm}

# Recursion in the scenario parser and `serde` overflows the default 1 MiB stack. The lower inlining
# threshold reduces code size.
stack="-C link-arg=-zstack-size=8388608"
inlining="-C llvm-args=-inline-threshold=185"
export CARGO_TARGET_WASM32_UNKNOWN_UNKNOWN_RUSTFLAGS="$stack $inlining"
CARGO_TARGET_DIR=$target cargo build --manifest-path tools/wasm/Cargo.toml \
  --release --target wasm32-unknown-unknown "$@"
mkdir -p target/wasm
cp "$target/wasm32-unknown-unknown/release/edgelag_wasm.wasm" target/wasm/engine.wasm
