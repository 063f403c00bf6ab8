#!/usr/bin/env python3
"""Checks presets and bundled scenarios against the CPU and memory budget. Prints Markdown tables.

    cargo build --release
    benches/audit/budget.py
    benches/audit/budget.py workers-kv quickstart

Each preset's starter file runs under three workloads. Cells show single-threaded CPU seconds per
case, with problems in bold: a rejected run, over twice the CPU budget, over 1 GB of memory, or an
inconclusive verdict. As in length.py, presets must also decide thresholds set to twice the reported
values.

Each capacity task also runs as a search, and again with 100x the traffic, machines, and keys (up to
the limit of 100 million keys).

Pass --why to time `edgelag why` on the starter file and the bundled scenarios instead.
"""

import argparse
import os
import subprocess
import tempfile
import time
import tomllib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from audit import ROOT, TARGET
from length import budget_findings, run, timed, undecided_thresholds

WORKLOADS = {
    "3 writes/day": {"reads": "500/s", "writes": "3/day"},
    "5,000 reads/s": {"reads": "5000/s", "writes": "5/s"},
    "200,000 reads/s": {"reads": "200000/s", "writes": "200/s"},
}
MAX_KEYS = 100_000_000
REMARKS = {
    "can't keep up": "overloaded",
    "their capacity is assumed": "busy",
    "does not allow": "over a limit",
    "a sample can't reproduce": "**no queue model**",
}


def describe(result):
    if result.error:
        return f"**{result.error}**"

    parts = [f"**{cost}**" for _, cost in budget_findings(result)]
    parts = parts or [f"{result.cpu_seconds / result.cases:.1f}"]
    parts += [remark for phrase, remark in REMARKS.items() if phrase in result.summary]
    if result.is_inconclusive:
        parts.append("**inconclusive**")
    return ", ".join(parts)


def preset_row(arguments, preset):
    with tempfile.TemporaryDirectory() as directory:
        command = [arguments.edgelag, "new", "my.toml", "--on", preset.stem]
        subprocess.run(command, cwd=directory, check=True, capture_output=True)
        text = Path(directory, "my.toml").read_text()

    cells = []
    for rates in WORKLOADS.values():
        options = [f"--set=client.users.{key}={rate}" for key, rate in rates.items()]
        result = run(arguments, text, *options)
        if thresholds := undecided_thresholds(result, result):
            options += [f"--require={threshold}" for threshold in thresholds]
            result = run(arguments, text, *options)
        cells.append(describe(result))
    return cells


def scenario_row(arguments, scenario):
    result = run(arguments, scenario)
    return [str(result.cases), describe(result)]


def task_row(arguments, task):
    """Measures total CPU time and peak memory for a task as is, as a search, and at 100x scale."""
    [namespace] = tomllib.loads(task.read_text())["namespace"].values()
    keys = namespace["keys"]
    count = keys["count"] if isinstance(keys, dict) else keys
    scaled_settings = [
        "traffic=100x",
        f"keys.count={min(100 * count, MAX_KEYS)}",
        f"machines={100 * namespace.get('machines', 1)}",
    ]

    cells = []
    for settings in (["minimize=off"], ["minimize=machines"], ["minimize=off", *scaled_settings]):
        result = run(arguments, task, *(f"--set={setting}" for setting in settings))
        cost = f"{result.cpu_seconds:.1f} s, {result.peak_bytes / 1e6:.0f} MB"
        defect = result.error or (result.is_inconclusive and "inconclusive")
        cells.append(f"{cost}, **{defect}**" if defect else cost)
    return cells


def why_row(arguments, scenario):
    """Measures `edgelag why`: time to first output, total CPU time, and peak memory."""
    with tempfile.TemporaryDirectory() as name, ThreadPoolExecutor(1) as pool:
        directory = Path(name)
        if scenario is None:
            scenario = "my.toml"
            subprocess.run(
                [arguments.edgelag, "new", scenario], cwd=directory, check=True, capture_output=True
            )

        output = directory / "stdout"
        output.touch()
        start = time.monotonic()
        future = pool.submit(timed, arguments, directory, "why", scenario, "-o", "out")
        while not future.done() and output.stat().st_size == 0:
            time.sleep(0.02)
        first_output = time.monotonic() - start

        _, result = future.result()
        cost = f"{result.cpu_seconds:.1f} s, {result.peak_bytes / 1e6:.0f} MB"
        return [f"{first_output:.1f} s", f"**{result.error}**" if result.error else cost]


def print_table(arguments, directory, columns, row):
    files = sorted((ROOT / directory).glob("*.toml"), key=lambda file: file.stem)
    files = [file for file in files if not arguments.names or file.stem in arguments.names]

    print(f"\n| {' | '.join(columns)} |\n{'|---' * len(columns)}|")
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        rows = pool.map(lambda file: row(arguments, file), files)
        for file, cells in zip(files, rows, strict=True):
            print(f"| `{file.stem}` | {' | '.join(cells)} |", flush=True)


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--edgelag", type=os.path.abspath, default=TARGET / "release/edgelag")
    parser.add_argument("--timeout", type=int, default=300, help="CPU seconds per run")
    parser.add_argument("--why", action="store_true", help="time `edgelag why` instead")
    parser.add_argument("names", nargs="*", help="presets or scenarios; default: all")
    arguments = parser.parse_args()

    if arguments.why:
        print_table(arguments, "scenarios", ["scenario", "story", "total"], why_row)
        print(f"| starter file | {' | '.join(why_row(arguments, None))} |")
        return

    print_table(arguments, "scenarios", ["scenario", "cases", "CPU s per case"], scenario_row)
    print_table(arguments, "tests/it/capacity", ["task", "verdict", "search", "100×"], task_row)
    print_table(arguments, "src/scenario/presets", ["preset", *WORKLOADS], preset_row)


if __name__ == "__main__":
    main()
