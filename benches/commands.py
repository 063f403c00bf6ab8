#!/usr/bin/env python3
"""Measures the commands that people run, for the table in benches/README.md.

    cargo build --release
    python3 benches/commands.py                    CPU seconds on one thread, median of RUNS runs (default 5)
    python3 benches/commands.py --before PROGRAM   in turn with another program, and the ratio of the medians

Needs only the standard library, and os.wait4, which Windows lacks.
"""

import argparse
import os
import statistics
import subprocess
import sys
import tempfile
from collections import namedtuple
from pathlib import Path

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
    "run scenarios/bench/global-kv.toml",
    # One preset of each kind: caches, a quorum, a primary, consensus, gossip.
    "run preset:workers-kv",
    "run preset:cassandra-local-quorum",
    "run preset:postgres-async",
    "run preset:dynamodb-mrsc",
    "run preset:corrosion",
]

Usage = namedtuple("Usage", "seconds megabytes")


def usage_of(program, command):
    """User and system time of one run, and its peak memory. `command` is a list of arguments."""
    with tempfile.TemporaryDirectory() as out:
        arguments = [program, *command, "--threads", "1", "--quiet", "--out", out]
        process = subprocess.Popen(
            arguments, cwd=ROOT, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
        )
        _, status, usage = os.wait4(process.pid, 0)
    if status:
        raise SystemExit(f"failed: edgelag {' '.join(map(str, command))}")

    unit = 1 if sys.platform == "darwin" else 1024
    return Usage(usage.ru_utime + usage.ru_stime, usage.ru_maxrss * unit / 1e6)


def cpu_seconds(program, command):
    return usage_of(program, command.split()).seconds


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--before", type=Path, help="a program to compare with")
    options = parser.parse_args()

    before = options.before
    print("| command | CPU s |" + (" before | ratio |" if before else ""))
    print("|---|---|" + ("---|---|" if before else ""))
    for command in COMMANDS:
        runs = [
            (cpu_seconds(EDGELAG, command), cpu_seconds(before, command) if before else 0)
            for _ in range(RUNS)
        ]
        now, then = (statistics.median(column) for column in zip(*runs))
        name = command.replace("scenarios/", "").replace(".toml", "")
        print(
            f"| `{name}` | {now:.2f} |" + (f" {then:.2f} | {now / then:.2f} |" if before else ""),
            flush=True,
        )


if __name__ == "__main__":
    main()
