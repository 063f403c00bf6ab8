#!/usr/bin/env bash
# Packages a prebuilt edgelag binary as a wheel and tests it in a fresh virtual environment:
#   tools/python/check.sh BINARY TOOLS             unit tests, type checks, and the guide's examples and notebook
#   tools/python/check.sh BINARY TOOLS --engines   Dask, Ray, MPI, and submitit (takes a few minutes)
# The TOOLS directory caches tools and downloads across runs.
set -euo pipefail
binary=$(realpath "$1")
tools=$(realpath -m "$2")
cd "$(dirname "$0")/../.."
root=$PWD
scratch=$(mktemp -d)
trap 'rm -rf "$scratch"' EXIT

if [ ! -x "$tools/bin/maturin" ]; then
  python3 -m venv "$tools"
  "$tools/bin/pip" install -q uv==0.14.1 maturin==1.17.3
fi

# Keep maturin from recompiling by giving it a cargo shim that reports the prebuilt binary as its build artifact.
cp "$binary" "$scratch/edgelag"
cat >"$scratch/cargo" <<CARGO
#!/bin/sh
case \$1 in
  build | rustc) cat "$scratch/artifact.json" ;;
  *) exec "$(command -v cargo)" "\$@" ;;
esac
CARGO
chmod +x "$scratch/cargo"

cargo metadata --no-deps --format-version 1 | python3 -c '
import json, sys

packages = json.load(sys.stdin)["packages"]
package = next(package for package in packages if package["name"] == "edgelag")
target = next(target for target in package["targets"] if target["kind"] == ["bin"])
profile = {"opt_level": "3", "debug_assertions": False, "overflow_checks": False, "test": False}

print(json.dumps({
    "reason": "compiler-artifact",
    "package_id": package["id"],
    "manifest_path": package["manifest_path"],
    "target": target,
    "profile": profile,
    "features": [],
    "filenames": [sys.argv[1]],
    "executable": sys.argv[1],
    "fresh": True,
}))' "$scratch/edgelag" >"$scratch/artifact.json"

CARGO=$scratch/cargo "$tools/bin/maturin" build \
  --target-dir "$scratch/target" --compression-method stored --out "$scratch"

export UV_CACHE_DIR=$tools/downloads UV_NATIVE_TLS=1
python=$scratch/environment/bin/python
"$tools/bin/uv" venv -q --python "$tools/bin/python" "$scratch/environment"
install() { "$tools/bin/uv" pip install -q --python "$python" "$@"; }
# Bypass the cache, or uv would keep every wheel we build forever.
install --no-cache "$scratch"/edgelag-*-py3-none-*.whl
cd "$scratch"

if [ "${3:-}" = --engines ]; then
  install 'dask[distributed]' ray submitit mpi4py mpich
  "$python" -m unittest discover -v -s "$root/tools/python/tests" -p engines.py
  exit
fi

# Check that the guide's two commands produce a plot on a fresh install.
install pandas matplotlib
"$python" "$root/examples/stale_by_ttl.py"
test -s stale_by_ttl.png

install polars nbclient ipykernel mypy==2.5.0
"$python" -m unittest discover -v -s "$root/tools/python/tests"
"$python" -m mypy --strict --cache-dir "$tools/mypy" "$root/tools/python/edgelag"
