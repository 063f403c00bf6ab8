#!/usr/bin/env bash
# Packs a binary with its man page, shell completions, example scenarios, and licenses, and prints the archive's
# path. Run notices.sh first.
#
#     tools/release/archive.sh BINARY TARGET OUT_DIR
set -euo pipefail
binary=$1 target=$2 out=$3
root=$(dirname "$0")/../..

name=edgelag-$target
stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
contents=$stage/$name
mkdir -p "$contents/completions" "$out"

cp -R "$binary" "$root"/{tools/release/README.md,LICENSE-{APACHE,MIT,THIRD-PARTY},scenarios} "$contents"
"$binary" generate man >"$contents/edgelag.1"
"$binary" generate completions bash >"$contents/completions/edgelag.bash"
"$binary" generate completions fish >"$contents/completions/edgelag.fish"
"$binary" generate completions zsh >"$contents/completions/_edgelag"
"$binary" generate completions powershell >"$contents/completions/_edgelag.ps1"

if [[ $target == *windows* ]]; then
  archive=$out/$name.zip
  python -m zipfile --create "$archive" "$contents"
else
  archive=$out/$name.tar.gz
  tar -czf "$archive" -C "$stage" "$name"
fi
echo "$archive"
