# Runs each stage of .ci/run as its own job, plus smoke tests on other platforms.
name: CI
on:
  push:
    branches: [main]
  pull_request:
permissions:
  contents: read
defaults:
  run: { shell: bash }
jobs:
  stage:
    strategy:
      fail-fast: false
      matrix:
        stage: [lint, test, docs, browser, packages, audits, slow]
    runs-on: ubuntu-24.04
    # .ci/install needs Debian's Chromium package. Ubuntu only ships a snap.
    container: rust:1.100-bookworm
    timeout-minutes: 45
    env:
      CARGO_TARGET_DIR: target
    steps:
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v5
        with: { node-version: "26" }
      - uses: taiki-e/install-action@nextest
      - uses: Swatinem/rust-cache@v2
        with: { key: "${{ matrix.stage }}" }
      - run: rustup component add clippy rustfmt
      - run: bash -e .ci/install
      - run: .ci/run ${{ matrix.stage }}

  # These use the latest stable Rust. The stages above cover the minimum supported version.
  smoke:
    strategy:
      fail-fast: false
      matrix:
        runner: [ubuntu-24.04, macos-15, windows-2025]
    runs-on: ${{ matrix.runner }}
    steps:
      - uses: actions/checkout@v5
      - uses: dtolnay/rust-toolchain@stable
      - uses: Swatinem/rust-cache@v2
      - run: cargo run --locked -- run scenarios/quickstart.toml --require 'stale_rate > 20%' --require 'stale_rate < 30%'
      - run: cargo run --locked -- why results/quickstart

  wasm:
    runs-on: ubuntu-24.04
    container: rust:1.100-bookworm
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with: { node-version: "26" }
      - uses: taiki-e/install-action@nextest
      - run: bash -e .ci/install
      - run: rustup target add wasm32-unknown-unknown
      - run: tools/wasm/build.sh
      - run: cargo build --locked
      - run: cargo nextest run --run-ignored all playground::wasm::
      - run: npm run wasm --prefix tests/browser

  crates:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - uses: EmbarkStudios/cargo-deny-action@v2
      - run: cargo package --locked --workspace
