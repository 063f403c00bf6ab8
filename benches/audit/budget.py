#!/usr/bin/env python3
"""Checks that presets and shipped scenarios keep to their budget, and prints Markdown tables.

    cargo build --release
    benches/audit/budget.py
    benches/audit/budget.py workers-kv quickstart

Each preset runs its starter file at three workloads. Each cell has the CPU seconds per case on one
thread. Defects are bold: a refusal, over twice the budget or 1 GB, and an inconclusive result. For
presets, that includes thresholds at twice the reported values, as in length.py.

Each capacity task also runs as a search, and with a hundred times the traffic, keys, and machines.
The key count stops at its limit of 100 million.

With --why, it times `edgelag why` on the starter file and the shipped scenarios instead.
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
from length import budget_findings, open_thresholds, run, timed

WORKLOADS = {
    "3 writes/day": {"reads": "500/s", "writes": "3/day"},
    "5,000 reads/s": {"reads": "5000/s", "writes": "5/s"},
    "200,000 reads/s": {"reads": "200000/s", "writes": "200/s"},
}
MAX_KEYS = 100_000_000
REMARKS = {
    "can't keep up": "overloaded",
    "does not allow": "over a limit",
    "a sample can't reproduce": "**no queue model**",
}


def describe(result):
    if result.error:
        return f"**{result.error}**"

    parts = [f"**{cost}**" for _, cost in budget_findings(result)]
    parts = parts or [f"{result.cpu_seconds / result.cases:.1f}"]
    parts += [remark for words, remark in REMARKS.items() if words in result.summary]
    if result.is_inconclusive:
        parts.append("**inconclusive**")
    return ", ".join(parts)


def preset_row(arguments, preset):
    with tempfile.TemporaryDirectory() as folder:
        command = [arguments.edgelag, "new", "my.toml", "--on", preset.stem]
        subprocess.run(command, cwd=folder, check=True, capture_output=True)
        text = Path(folder, "my.toml").read_text()

    cells = []
    for rates in WORKLOADS.values():
        options = [f"--set=client.users.{key}={rate}" for key, rate in rates.items()]
        result = run(arguments, text, *options)
        if thresholds := open_thresholds(result, result):
            options += [f"--require={threshold}" for threshold in thresholds]
            result = run(arguments, text, *options)
        cells.append(describe(result))
    return cells


def scenario_row(arguments, scenario):
    result = run(arguments, scenario)
    return [str(result.cases), describe(result)]


def task_row(arguments, task):
    """Returns the total CPU seconds and the peak memory of each run."""
    [namespace] = tomllib.loads(task.read_text())["namespace"].values()
    keys = namespace["keys"]
    count = keys["count"] if isinstance(keys, dict) else keys
    larger = [
        "traffic=100x",
        f"keys.count={min(100 * count, MAX_KEYS)}",
        f"machines={100 * namespace.get('machines', 1)}",
    ]

    cells = []
    for settings in (["minimize=off"], ["minimize=machines"], ["minimize=off", *larger]):
        result = run(arguments, task, *(f"--set={setting}" for setting in settings))
        cost = f"{result.cpu_seconds:.1f} s, {result.peak_bytes / 1e6:.0f} MB"
        defect = result.error or (result.is_inconclusive and "inconclusive")
        cells.append(f"{cost}, **{defect}**" if defect else cost)
    return cells


def why_row(arguments, scenario):
    """Returns the seconds until the story appears, and the cost of the whole command."""
    with tempfile.TemporaryDirectory() as name, ThreadPoolExecutor(1) as pool:
        folder = Path(name)
        if scenario is None:
            scenario = "my.toml"
            subprocess.run(
                [arguments.edgelag, "new", scenario], cwd=folder, check=True, capture_output=True
            )

        output = folder / "stdout"
        output.touch()
        start = time.monotonic()
        running = pool.submit(timed, arguments, folder, "why", scenario, "-o", "out")
        while not running.done() and output.stat().st_size == 0:
            time.sleep(0.02)
        story = time.monotonic() - start

        _, result = running.result()
        cost = f"{result.cpu_seconds:.1f} s, {result.peak_bytes / 1e6:.0f} MB"
        return [f"{story:.1f} s", f"**{result.error}**" if result.error else cost]


def print_table(arguments, folder, columns, row):
    files = sorted((ROOT / folder).glob("*.toml"), key=lambda file: file.stem)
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
        print_table(arguments, "scenarios", ["scenario", "story", "in all"], why_row)
        print(f"| starter file | {' | '.join(why_row(arguments, None))} |")
        return

    print_table(arguments, "scenarios", ["scenario", "cases", "CPU s per case"], scenario_row)
    print_table(arguments, "tests/it/capacity", ["task", "verdict", "search", "100×"], task_row)
    print_table(arguments, "src/scenario/presets", ["preset", *WORKLOADS], preset_row)


if __name__ == "__main__":
    main()
