# Deploys the game, playground, and guide to GitHub Pages.
# Requires the Pages source to be set to "GitHub Actions" in the repository settings.
name: Pages
on:
  push:
    branches: [main]
  workflow_dispatch:
permissions:
  contents: read
# Let an in-progress deployment finish, then run only the newest queued one.
concurrency:
  group: pages
  cancel-in-progress: false
jobs:
  build:
    runs-on: ubuntu-24.04
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v5
      - name: Install Rust and mdBook
        run: |
          rustup toolchain install 1.95.0 --profile minimal --target wasm32-unknown-unknown
          rustup default 1.95.0
          cargo install mdbook --version 0.5.2 --locked
      - run: tools/site.sh
      - uses: actions/upload-pages-artifact@v4
        with:
          path: target/site
  deploy:
    needs: build
    runs-on: ubuntu-24.04
    permissions:
      pages: write
      id-token: write
    environment:
      name: github-pages
      url: ${{ steps.deployment.outputs.page_url }}
    steps:
      - id: deployment
        uses: actions/deploy-pages@v4
