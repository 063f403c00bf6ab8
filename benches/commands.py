#!/usr/bin/env python3
"""Benchmarks typical edgelag commands for the table in benches/README.md.

    cargo build --release
    python3 benches/commands.py
    python3 benches/commands.py --before BINARY

Prints the median single-threaded CPU seconds over RUNS runs (default 5). `--before` interleaves
runs of a baseline binary and adds the ratio between the two medians.

Uses only the standard library. Doesn't run on Windows, which has no os.wait4.
"""

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parent.parent
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
EDGELAG = Path(os.environ.get("EDGELAG", TARGET / "release/edgelag"))
RUNS = int(os.environ.get("RUNS", "5"))
COMMANDS = [
    "run scenarios/quickstart.toml",
    "run scenarios/user-preferences.toml",
    "run scenarios/user-preferences.toml --on workers-kv,dynamodb-mrec,etcd",
    "run scenarios/policies-side-by-side.toml",
    "run scenarios/partition.toml",
    "run scenarios/capacity-plan.toml",
    "run scenarios/bench/global-kv.toml",
    # One preset per architecture: caching, quorum, primary-backup, and consensus.
    "run tools/cards/workloads/workers-kv.toml",
    "run tools/cards/workloads/cassandra-local-quorum.toml",
    "run tools/cards/workloads/postgres-async.toml",
    "run tools/cards/workloads/dynamodb-mrsc.toml",
]


class Usage(NamedTuple):
    seconds: float
    megabytes: float


def measure_usage(binary, command):
    """Measures one run's CPU time (user + system) and peak RSS. `command` is an argument list."""
    with tempfile.TemporaryDirectory() as out:
        arguments = [binary, *command, "--threads", "1", "--quiet", "--out", out]
        process = subprocess.Popen(
            arguments, cwd=ROOT, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        )
        _, status, usage = os.wait4(process.pid, 0)
    if status:
        raise SystemExit(f"failed: edgelag {' '.join(map(str, command))}")

    unit = 1 if sys.platform == "darwin" else 1024
    return Usage(usage.ru_utime + usage.ru_stime, usage.ru_maxrss * unit / 1e6)


def median_seconds(binaries, command):
    """Returns each binary's median CPU time. Runs are interleaved to spread noise evenly."""
    rounds = []
    for _ in range(RUNS):
        rounds.append([measure_usage(binary, command.split()).seconds for binary in binaries])
    return [statistics.median(seconds) for seconds in zip(*rounds)]


def print_header(*headings):
    """Prints a Markdown table header."""
    print_row(*headings)
    print("|" + "---|" * len(headings), flush=True)


def print_row(*cells):
    print(f"| {' | '.join(cells)} |", flush=True)


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--before", type=Path, help="a program to compare with")
    options = parser.parse_args()

    if options.before:
        print_header("command", "CPU s", "before", "ratio")
    else:
        print_header("command", "CPU s")

    for command in COMMANDS:
        name = (
            command.replace("scenarios/", "")
            .replace("tools/cards/workloads/", "card ")
            .replace(".toml", "")
        )
        if options.before:
            now, before = median_seconds([EDGELAG, options.before], command)
            print_row(f"`{name}`", f"{now:.2f}", f"{before:.2f}", f"{now / before:.2f}")
        else:
            [now] = median_seconds([EDGELAG], command)
            print_row(f"`{name}`", f"{now:.2f}")


if __name__ == "__main__":
    main()
