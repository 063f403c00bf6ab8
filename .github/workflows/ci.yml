# Runs .ci/run for each push and pull request.
name: CI
on:
  push:
  pull_request:
permissions:
  contents: read
jobs:
  test:
    runs-on: ubuntu-24.04
    # Use Debian because .ci/run installs Chromium with apt, as root. Ubuntu only ships it as a snap.
    container: rust:1.95-bookworm
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v5
      - uses: actions/setup-node@v5
        with: { node-version: "22" }
      - uses: actions/cache@v4
        with:
          path: ~/.cache/edgelag
          key: ci-${{ hashFiles('Cargo.lock', 'Cargo.toml', '.ci/install', 'tests/browser/package.json') }}
      - run: rustup component add clippy rustfmt
      - run: .ci/run
