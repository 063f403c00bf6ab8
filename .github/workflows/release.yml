# Builds every artifact for a tag and attaches them to a draft release. It publishes nothing.
name: Release
on:
  push:
    tags: ["v*"]
  workflow_dispatch:
permissions:
  contents: read
defaults:
  run: { shell: bash }
jobs:
  version:
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - if: github.ref_type == 'tag'
        run: tools/release/check-version.sh "$GITHUB_REF_NAME"

  notices:
    needs: version
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - run: cargo install --locked cargo-bundle-licenses
      - run: tools/release/notices.sh
      - uses: actions/upload-artifact@v4
        with: { name: notices, path: LICENSE-THIRD-PARTY }

  binaries:
    needs: notices
    strategy:
      fail-fast: false
      matrix:
        include:
          - { runner: ubuntu-24.04, target: x86_64-unknown-linux-gnu, npm: linux-x64 }
          - { runner: ubuntu-24.04-arm, target: aarch64-unknown-linux-gnu, npm: linux-arm64 }
          - { runner: macos-15-intel, target: x86_64-apple-darwin, npm: darwin-x64 }
          - { runner: macos-15, target: aarch64-apple-darwin, npm: darwin-arm64 }
          - { runner: windows-2025, target: x86_64-pc-windows-msvc, npm: win32-x64, suffix: .exe }
    runs-on: ${{ matrix.runner }}
    env:
      BINARY: target/${{ matrix.target }}/dist/edgelag${{ matrix.suffix }}
      # Windows would otherwise encode the example's output as cp1252, which lacks its symbols.
      PYTHONUTF8: "1"
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v5
        with: { name: notices }
      - uses: actions/setup-python@v6
        with: { python-version: "3.10" }
      # On Linux, this builds against an old glibc so that the binary runs on older distributions.
      - uses: PyO3/maturin-action@v1
        with:
          target: ${{ matrix.target }}
          manylinux: "2014"
          rust-toolchain: "1.100.1"
          args: --profile dist --out dist
      - name: Test the wheel
        run: |
          python -m pip install dist/*.whl pandas matplotlib
          python examples/stale_by_ttl.py
      - name: Pack and test the archive
        run: |
          archive=$(tools/release/archive.sh "$BINARY" ${{ matrix.target }} dist)
          tools/release/smoke-test.sh "$archive"
      - uses: actions/upload-artifact@v4
        with: { name: "dist-${{ matrix.target }}", path: dist }
      - uses: actions/upload-artifact@v4
        with: { name: "bin-${{ matrix.npm }}", path: "${{ env.BINARY }}" }

  npm:
    needs: binaries
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v5
        with: { name: notices }
      - uses: actions/download-artifact@v5
        with: { pattern: "bin-*" }
      - name: Pack
        run: |
          binaries=()
          for file in bin-*/*; do
            binaries+=("$(dirname "${file#bin-}")=$file")
          done
          tools/npm/scripts/pack.js dist "${binaries[@]}"
      - uses: actions/upload-artifact@v4
        with: { name: dist-npm, path: dist }

  crates:
    needs: version
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - uses: dtolnay/rust-toolchain@1.100.1
      - run: cargo package --locked --workspace --exclude 'edgelag-*-support' --exclude edgelag-benches --exclude edgelag-cards
      - uses: actions/upload-artifact@v4
        with: { name: dist-crates, path: target/package/*.crate }

  site:
    needs: notices
    runs-on: ubuntu-24.04
    steps:
      - uses: actions/checkout@v5
      - uses: actions/download-artifact@v5
        with: { name: notices }
      - uses: dtolnay/rust-toolchain@1.100.1
        with: { targets: wasm32-unknown-unknown }
      - run: cargo install mdbook --version 0.5.2 --locked
      - run: tools/site.sh
      - run: cp LICENSE-* target/site
      - run: tar -czf edgelag-site.tar.gz -C target site
      - uses: actions/upload-artifact@v4
        with: { name: dist-site, path: edgelag-site.tar.gz }

  draft:
    if: github.ref_type == 'tag'
    needs: [binaries, npm, crates, site]
    runs-on: ubuntu-24.04
    permissions:
      contents: write
    steps:
      - uses: actions/download-artifact@v5
        with: { pattern: "dist-*", merge-multiple: true }
      - run: sha256sum edgelag* >SHA256SUMS
      - run: gh release create "$GITHUB_REF_NAME" --draft --repo "$GITHUB_REPOSITORY" --notes "See CHANGELOG.md." ./*
        env:
          GH_TOKEN: ${{ github.token }}
