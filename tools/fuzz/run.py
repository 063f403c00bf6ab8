#!/usr/bin/env python3
"""Builds a seed corpus and a dictionary for a fuzz target, then runs `cargo fuzz run`.

The corpus lives in Cargo's target directory and grows across runs.
"""

import argparse
import hashlib
import json
import os
import re
import subprocess
import sys
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[1]
WORK = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")).resolve() / "fuzz"

MAX_INPUT_BYTES = 16384
MAX_MEMORY_MIB = 1024
HANG_SECONDS = 30

# Seed file patterns per target. Rust files contribute their multiline string literals.
SEEDS = {
    "scenario": [
        "scenarios/**/*.toml",
        "src/scenario/presets/*.toml",
        "tools/fuzz/corpus/*.toml",
        "tests/**/*.rs",
        "src/*/tests/**/*.rs",
    ],
    "trace": [
        "tools/fuzz/corpus/*.csv",
        "tests/it/replay.rs",
        "tests/support/fixtures/traces.rs",
        "src/scenario/tests/it/replay.rs",
        "src/scenario/tests/it/replay/*.rs",
        "src/sim/tests/it/trace_ttl.rs",
        "tools/fuzz/seeds/trace/*",
    ],
    "measurements": [
        "scenarios/measured/*",
        "src/measure/**/*.rs",
        "tests/it/calibrate*.rs",
        "tests/it/calibrate/**/*",
        "tests/support/measurement_files.rs",
        "tools/fuzz/seeds/trace/*",
    ],
    "history": [
        "src/measure/history/*.rs",
        "tests/it/histories.rs",
        "src/report/tests/it/histories/*.rs",
        "tools/fuzz/seeds/history/*",
    ],
}
EXTREME_VALUES = '"1ns" "0s" "100y" "1e15/s" "100%" 65535 4294967295 1e308 nan inf'.split()

RUST_STRING = re.compile(r'r#"(?P<raw>.*?)"#|(?<!\')"(?P<escaped>(?:[^"\\]|\\.)*)"', re.DOTALL)
ESCAPES = {"n": "\n", "t": "\t", "r": "\r"}


def multiline_literals(source):
    """Yields the multiline string literals in Rust source code."""
    for match in RUST_STRING.finditer(source):
        text = match["raw"]
        if text is None:
            text = re.sub(r"\\\n\s*", "", match["escaped"])
            text = re.sub(r"\\(.)", lambda escape: ESCAPES.get(escape[1], escape[1]), text)
        if "\n" in text:
            yield text.encode()


def bundle_scenario(path):
    """Bundles a scenario with the files it references, in `Input::to_bytes` format."""
    scenario = path.read_bytes()
    parts = [scenario]
    for file in sorted(path.parent.iterdir()):
        if file.is_file() and f'"{file.name}"'.encode() in scenario:
            parts += [f"\n# --file {file.name}\n".encode(), file.read_bytes()]
    return b"".join(parts)


def extract_inputs(path):
    if path.suffix == ".rs":
        return multiline_literals(path.read_text())
    return [bundle_scenario(path) if path.suffix == ".toml" else path.read_bytes()]


def seeds(target):
    paths = [path for pattern in SEEDS[target] for path in ROOT.glob(pattern)]
    for path in filter(Path.is_file, paths):
        for text in extract_inputs(path):
            if target == "trace":
                # The trace target reads its settings from the first input byte.
                for settings in range(4):
                    yield bytes([settings]) + text
            elif target != "scenario" or b"namespace" in text or b"extends" in text:
                yield text


def write_seeds(target):
    corpus_dir = WORK / "corpus" / target
    corpus_dir.mkdir(parents=True, exist_ok=True)
    for seed in seeds(target):
        (corpus_dir / hashlib.sha256(seed).hexdigest()[:16]).write_bytes(seed[:MAX_INPUT_BYTES])
    return corpus_dir


def write_dictionary():
    """Writes a libFuzzer dictionary of scenario keys and boundary values. Returns its path."""
    reference = (ROOT / "docs/src/reference/scenario.md").read_text()
    words = set(re.findall(r"`([a-z][a-z_-]+)`", reference))
    words.update(EXTREME_VALUES)

    path = WORK / "scenario.dict"
    path.write_text("".join(json.dumps(word) + "\n" for word in sorted(words)))
    return path


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seconds", type=int, help="time to fuzz, excluding the build")
    parser.add_argument("target", choices=list(SEEDS))
    args = parser.parse_args()

    host = subprocess.check_output(["rustc", "--print", "host-tuple"], text=True).strip()
    # Disabling the sanitizer lets cargo-fuzz build on stable Rust.
    command = ["cargo", "fuzz", "run", "--sanitizer=none", "--codegen-units=16"]
    command += ["--fuzz-dir", HERE, "--target", host, "--target-dir", WORK / "build"]
    command += [args.target, write_seeds(args.target), "--"]
    command += [
        f"-max_total_time={args.seconds}",
        f"-max_len={MAX_INPUT_BYTES}",
        f"-rss_limit_mb={MAX_MEMORY_MIB}",
        f"-timeout={HANG_SECONDS}",
        "-print_final_stats=1",
    ]
    if args.target == "scenario":
        command.append(f"-dict={write_dictionary()}")
    return subprocess.run(command, cwd=ROOT).returncode


if __name__ == "__main__":
    sys.exit(main())
