#!/usr/bin/env bash
# Checks that a release tag, such as v0.1.0, matches the version in every file that states one.
#
#     tools/release/check-version.sh TAG
set -euo pipefail
cd "$(dirname "$0")/../.."
tag=$1

status=0
check() {
  local file=$1 version
  version=$(sed -nE "s/$2/\1/p" "$file" | head -n 1)
  if [ "v$version" != "$tag" ]; then
    echo "$file has version $version, but the tag is $tag" >&2
    status=1
  fi
}

check Cargo.toml '^version = "(.*)"$'
check tools/npm/package.json '^  "version": "(.*)",$'
check CITATION.cff '^version: "?([^"]*)"?$'
# The date is optional, but a heading that says "(unreleased)" doesn't match.
check CHANGELOG.md '^## ([^ ]*( \(unreleased\))?).*'
exit $status
