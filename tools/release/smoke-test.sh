#!/usr/bin/env bash
# Unpacks a release archive in an empty directory, and runs the commands of its README and one of its scenarios.
#
#     tools/release/smoke-test.sh ARCHIVE
set -euo pipefail
archive=$1

stage=$(mktemp -d)
trap 'rm -rf "$stage"' EXIT
case $archive in
  *.zip) python -m zipfile --extract "$archive" "$stage" ;;
  *) tar -xzf "$archive" -C "$stage" ;;
esac

cd "$stage"/edgelag-*
# Python doesn't restore permissions, which Windows doesn't need.
[[ $archive != *.zip ]] || chmod +x edgelag*
export PATH=$PWD:$PATH
if [[ $(command -v edgelag) != "$PWD"/* ]]; then
  echo "$archive has no executable named edgelag" >&2
  exit 1
fi

sed -n '/^```sh/,/^```/p' README.md | grep '^edgelag ' | bash -ex
edgelag run scenarios/quickstart.toml
test -s results/quickstart/report.html
