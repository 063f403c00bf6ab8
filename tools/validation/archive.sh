#!/bin/sh
# Bundles a commit's validation measurements, predictions, testbed, and simulator source into an
# archive that a paper can cite. The contents are reproducible for a given commit.
#
#     tools/validation/archive.sh [COMMIT]      writes edgelag-validation-HASH.tar.gz and prints its SHA-256
set -eu

root=$(git -C "$(dirname "$0")" rev-parse --show-toplevel)
commit=$(git -C "$root" rev-parse --short=12 "${1:-HEAD}^{commit}")
name=edgelag-validation-$commit

# Exclude everything under results/ except results/validation.
paths=$(git -C "$root" ls-tree --name-only "$commit" | grep -vx results)
# shellcheck disable=SC2086 # Each name is one word.
git -C "$root" archive --prefix="$name/" -o "$PWD/$name.tar.gz" "$commit" -- $paths results/validation
sha256sum "$name.tar.gz"
