#!/usr/bin/env bash
# Writes LICENSE-THIRD-PARTY, which the archives, wheels, and npm packages then include.
# Requires cargo-bundle-licenses.
set -euo pipefail
cd "$(dirname "$0")/../.."

crates=$(cargo bundle-licenses --format yaml --prefer MIT)

cat >LICENSE-THIRD-PARTY <<END
# Data

City populations are derived from the United Nations' World Urbanization Prospects 2018 (CC BY 3.0 IGO), Demographia,
and the SimpleMaps World Cities Database (https://simplemaps.com/data/world-cities, CC BY 4.0). Map outlines are from
Natural Earth (public domain).

# The Inter font

$(cat src/report/charts/fonts/OFL.txt)

# Rust crates

A few crates don't include a license file, so their text below says "NOT FOUND". We use each of them under the MIT
license, whose terms are in LICENSE-MIT. Their authors hold the copyright.

$crates
END
