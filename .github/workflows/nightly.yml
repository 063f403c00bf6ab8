# Runs every test and audit with a fresh seed. The log's last line says how to replay a failure.
name: Nightly
on:
  schedule:
    - cron: "17 3 * * *"
  workflow_dispatch:
    inputs:
      seed:
        description: Seed to replay. Leave it empty for a fresh one.
permissions:
  contents: read
defaults:
  run: { shell: bash }
jobs:
  nightly:
    runs-on: ubuntu-24.04
    # .ci/install needs Debian's Chromium package. Ubuntu only ships a snap.
    container: rust:1.100-bookworm
    timeout-minutes: 330
    env:
      CARGO_TARGET_DIR: target
      SEED: ${{ inputs.seed }}
    steps:
      - uses: actions/checkout@v5
      - run: git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/setup-node@v5
        with: { node-version: "26" }
      - uses: taiki-e/install-action@nextest
      - uses: Swatinem/rust-cache@v2
      - run: rustup component add clippy rustfmt
      - run: .ci/run nightly ${SEED:+--seed "$SEED"}
