# Builds and smoke-tests a wheel and a binary for each platform. Doesn't publish them.
name: Wheels
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
jobs:
  build:
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-gnu }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-gnu }
          - { runner: macos-15-intel, target: x86_64-apple-darwin }
          - { runner: macos-15, target: aarch64-apple-darwin }
          - { runner: windows-2025, target: x86_64-pc-windows-msvc }
    runs-on: ${{ matrix.runner }}
    defaults:
      run: { shell: bash }
    env:
      TARGET: ${{ matrix.target }}
    steps:
      # CRLF conversion would change the embedded presets' hashes, which appear in results.
      - run: git config --global core.autocrlf false
      - uses: actions/checkout@v5
      - uses: actions/setup-python@v6
        with: { python-version: "3.10" }
      # Linux builds use a manylinux container with an old glibc so that the binary runs on older clusters.
      - uses: PyO3/maturin-action@v1
        with:
          target: ${{ matrix.target }}
          manylinux: "2014"
          rust-toolchain: "1.95.0"
          args: --release --out wheels
      - name: Try the wheel
        run: |
          python -m pip install wheels/*.whl pandas matplotlib
          python examples/stale_by_ttl.py
      - name: Pack the program
        run: |
          python -c 'import shutil; shutil.copy(shutil.which("edgelag.exe") or shutil.which("edgelag"), ".")'
          tar -czf "edgelag-$TARGET.tar.gz" edgelag* README.md LICENSE-APACHE LICENSE-MIT
      - uses: actions/upload-artifact@v4
        with:
          name: edgelag-${{ matrix.target }}
          path: |
            wheels/*.whl
            edgelag-*.tar.gz
