#!/bin/sh
# Packs the validation of a commit into one file that a paper can cite: measurements, predictions,
# the testbed, and the source that predicted. The same commit gives the same content.
#
#     tools/validation/archive.sh [COMMIT]      writes edgelag-validation-HASH.tar.gz, and prints its SHA-256
set -eu

root=$(git -C "$(dirname "$0")" rev-parse --show-toplevel)
commit=$(git -C "$root" rev-parse --short=12 "${1:-HEAD}^{commit}")
name=edgelag-validation-$commit

# Other published results are no part of the validation.
folders=$(git -C "$root" ls-tree --name-only "$commit" | grep -vx results)
# shellcheck disable=SC2086 # Each name is one word.
git -C "$root" archive --prefix="$name/" -o "$PWD/$name.tar.gz" "$commit" -- $folders results/validation
sha256sum "$name.tar.gz"
