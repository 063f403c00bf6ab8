#!/usr/bin/env python3
"""Runs every preset with default settings at three workloads, and prints a Markdown table.

    cargo build --release
    benches/presets.py
    benches/presets.py workers-kv etcd

Each cell has the CPU seconds on one thread, and what the run said unless that was a plain result.
Cells beyond 30 s or 1 GB are bold, and so are runs without a result.

Needs only the standard library, and os.wait4, which Windows lacks.
"""

import argparse
import json
import os
import resource
import subprocess
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
MAX_SECONDS, MAX_MEGABYTES = 30, 1000
# A run is killed after this many CPU seconds.
PATIENCE = 2 * MAX_SECONDS
WORKLOADS = {
    "3 writes/day": {"reads": "500/s", "writes": "3/day"},
    "5,000 reads/s": {"reads": "5000/s", "writes": "5/s"},
    "200,000 reads/s": {"reads": "200000/s", "writes": "200/s"},
}
REMARKS = {
    "Overloaded": "saturated",
    "does not allow": "over a limit",
    "inconclusive: a sample": "**inconclusive**",
}


def measure(edgelag, preset, rates):
    """Runs the starter scenario of a preset with these rates, and returns the cell of the table."""
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile("w+") as output:
        new = [edgelag, "new", "my.toml", "--on", preset]
        subprocess.run(new, cwd=folder, check=True, capture_output=True)

        command = [edgelag, "run", "my.toml", "--format", "json", "--threads", "1"]
        for key, rate in rates.items():
            command += ["--set", f"client.users.{key}={rate}"]
        process = subprocess.Popen(command, cwd=folder, stdout=output, stderr=subprocess.DEVNULL)
        resource.prlimit(process.pid, resource.RLIMIT_CPU, (PATIENCE, PATIENCE))
        _, status, usage = os.wait4(process.pid, 0)
        code = process.returncode = os.waitstatus_to_exitcode(status)

        if code < 0:
            return f"**over {PATIENCE}**"
        if code not in (0, 1, 3):
            return "**refused**"
        output.seek(0)
        summary = " ".join(json.load(output)["summary"])

    seconds = usage.ru_utime + usage.ru_stime
    parts = [f"**{seconds:.0f}**" if seconds > MAX_SECONDS else f"{seconds:.1f}"]
    if usage.ru_maxrss / 1000 > MAX_MEGABYTES:
        parts.append(f"**{usage.ru_maxrss / 1e6:.1f} GB**")
    parts += [remark for words, remark in REMARKS.items() if words in summary]
    return ", ".join(parts)


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--edgelag", type=os.path.abspath, default=TARGET / "release/edgelag")
    parser.add_argument("presets", nargs="*", help="default: all")
    arguments = parser.parse_args()
    files = (ROOT / "src/scenario/presets").glob("*.toml")
    presets = arguments.presets or sorted(file.stem for file in files)

    def row(preset):
        cells = [measure(arguments.edgelag, preset, rates) for rates in WORKLOADS.values()]
        return f"| `{preset}` | {' | '.join(cells)} |"

    print(f"| preset | {' | '.join(WORKLOADS)} |\n|---|---|---|---|")
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        for line in pool.map(row, presets):
            print(line, flush=True)


if __name__ == "__main__":
    main()
