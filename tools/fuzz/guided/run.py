#!/usr/bin/env python3
"""Builds and runs each target of cargo-fuzz, and prints its executions and findings.

A finding is a panic, a hang, or more than 1 GiB of memory. The exit code is 1 if there is any.
The corpus grows from run to run, below the target folder.
"""

import argparse
import hashlib
import json
import os
import re
import resource
import subprocess
import sys
import time
from pathlib import Path

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
WORK = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")).resolve() / "guided"

MAX_INPUT_BYTES = 16384
MAX_MEMORY_MIB = 1024
HANG_SECONDS = 30
# libFuzzer ends at each finding, and is started again. More findings are mostly the same defect.
MAX_FINDINGS = 5

# The first inputs of each target. Of Rust files, these are the texts with several lines.
SEEDS = {
    "scenario": [
        "scenarios/**/*.toml",
        "src/scenario/presets/*.toml",
        "tools/fuzz/corpus/*.toml",
        "tests/it/**/*.rs",
    ],
    "trace": [
        "tools/fuzz/corpus/*.csv",
        "tests/it/replay.rs",
        "tests/it/replay/*.rs",
        "tools/fuzz/guided/seeds/trace/*",
    ],
    "measurements": [
        "scenarios/measured/*",
        "src/measurements/**/*.rs",
        "tests/it/calibrate*.rs",
        "tests/it/calibrate/**/*",
        "tools/fuzz/guided/seeds/trace/*",
    ],
    "history": [
        "src/measurements/history/*.rs",
        "tests/it/histories/**/*.rs",
        "tools/fuzz/guided/seeds/history/*",
    ],
}
NEED_SIMULATOR = {"scenario", "trace"}
EXTREME_VALUES = '"1ns" "0s" "100y" "1e15/s" "100%" 65535 4294967295 1e308 nan inf'.split()

RUST_STRING = re.compile(r'r#"(?P<raw>.*?)"#|(?<!\')"(?P<escaped>(?:[^"\\]|\\.)*)"', re.DOTALL)
ESCAPES = {"n": "\n", "t": "\t", "r": "\r"}


def build(target):
    """Builds a target, and returns its program."""
    host = subprocess.check_output(["rustc", "--print", "host-tuple"], text=True).strip()
    # Without a sanitizer, it needs no nightly compiler.
    command = ["cargo", "fuzz", "build", target, "--sanitizer=none", "--codegen-units=16"]
    command += ["--fuzz-dir", HERE, "--target", host, "--target-dir", WORK / "build"]
    if target in NEED_SIMULATOR:
        command.append("--features=simulator")

    subprocess.run(command, cwd=ROOT, check=True)
    return WORK / "build" / host / "release" / target


def texts_in_rust(source):
    """The string literals with several lines."""
    for match in RUST_STRING.finditer(source):
        text = match["raw"]
        if text is None:
            text = re.sub(r"\\\n\s*", "", match["escaped"])
            text = re.sub(r"\\(.)", lambda escape: ESCAPES.get(escape[1], escape[1]), text)
        if "\n" in text:
            yield text.encode()


def seeds(target, more_folders):
    """The first inputs of a target."""
    paths = [path for pattern in SEEDS[target] for path in ROOT.glob(pattern)]
    paths += [path for folder in more_folders for path in folder.rglob("*")]

    for path in filter(Path.is_file, paths):
        texts = texts_in_rust(path.read_text()) if path.suffix == ".rs" else [path.read_bytes()]
        for text in texts:
            if target == "trace":
                # This target takes its settings from the first byte.
                for settings in range(4):
                    yield bytes([settings]) + text
            elif target != "scenario" or b"namespace" in text or b"extends" in text:
                yield text


def write_seeds(target, more_folders):
    folder = WORK / "seeds" / target
    folder.mkdir(parents=True, exist_ok=True)
    for seed in seeds(target, more_folders):
        (folder / hashlib.sha256(seed).hexdigest()[:16]).write_bytes(seed[:MAX_INPUT_BYTES])
    return folder


def write_dictionary():
    """Lists the keys of scenarios, and values at the ends of their ranges."""
    reference = (ROOT / "docs/src/reference/scenario.md").read_text()
    words = set(re.findall(r"`([a-z][a-z_-]+)`", reference))
    words.update(EXTREME_VALUES)

    path = WORK / "scenario.dict"
    path.write_text("".join(json.dumps(word) + "\n" for word in sorted(words)))
    return path


def cpu_seconds_of_children():
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def libfuzzer_options(target, more_folders):
    """The folders and the limits for a target."""
    corpus = WORK / "corpus" / target
    findings = WORK / "findings" / target
    for folder in (corpus, findings):
        folder.mkdir(parents=True, exist_ok=True)

    options = [
        corpus,
        write_seeds(target, more_folders),
        f"-artifact_prefix={findings}/",
        f"-max_len={MAX_INPUT_BYTES}",
        f"-rss_limit_mb={MAX_MEMORY_MIB}",
        f"-timeout={HANG_SECONDS}",
        "-print_final_stats=1",
    ]
    if target == "scenario":
        options.append(f"-dict={write_dictionary()}")
    return options


def fuzz(target, seconds, more_folders):
    """Fuzzes a target for this many seconds, and returns the number of findings."""
    program = build(target)
    options = libfuzzer_options(target, more_folders)

    executions = 0
    findings = []
    cpu_before = cpu_seconds_of_children()
    deadline = time.monotonic() + seconds
    while len(findings) < MAX_FINDINGS:
        remaining = round(deadline - time.monotonic())
        if remaining <= 0:
            break

        command = [program, *options, f"-max_total_time={remaining}"]
        ran = subprocess.run(command, stderr=subprocess.PIPE, errors="replace")
        (WORK / f"{target}.log").write_text(ran.stderr)
        executions += sum(map(int, re.findall(r"number_of_executed_units: (\d+)", ran.stderr)))
        if ran.returncode == 0:
            break

        finding = describe_finding(program, ran)
        if finding in findings:
            # It is an input of the corpus, so each start would end with it.
            break
        findings.append(finding)

    cpu_seconds = cpu_seconds_of_children() - cpu_before
    effort = f"{executions:,} executions, {cpu_seconds:.0f} CPU seconds"
    print(f"{target}: {effort}, {len(findings)} findings", *findings, sep="\n", flush=True)
    return len(findings)


def describe_finding(program, ran):
    """Why libFuzzer has ended, and the command that repeats it."""
    message = re.search(r"panicked at .*\n.*|libFuzzer: .*", ran.stderr)
    reason = message[0].replace("\n", " ") if message else f"exit code {ran.returncode}"

    saved = re.search(r"Test unit written to (.*)", ran.stderr)
    file = saved[1] if saved else "(no input was saved)"
    return f"  {reason}\n    reproduce it: {program} {file}"


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seconds", type=int, help="time for each target, without its build")
    parser.add_argument("targets", nargs="+", choices=list(SEEDS))
    parser.add_argument(
        "--seeds", type=Path, action="append", default=[], help="a folder with further first inputs"
    )
    args = parser.parse_args()

    findings = sum(fuzz(target, args.seconds, args.seeds) for target in args.targets)
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
