#!/usr/bin/env python3
"""Measures edgelag beside other programs on the same work, and prints a table with the ratios.

    cargo build --release
    python3 benches/peers.py              all comparisons, about ten minutes
    python3 benches/peers.py pbs queue    only those whose names begin like this

Each comparison runs edgelag and its peer in turn, RUNS times (default 5; RUNS=3 python3 …), and takes medians. The
figures are the CPU time of whole processes on one thread. For Python, the time to start and to import libraries is
subtracted. For bounded caches, both sides also draw the keys: numpy for libcachesim, whose time for the replay alone
stands in brackets. Traces need no drawing. Both programs also report a result of the simulation: if the results differ,
the work was not the same, and the comparison fails.

The peers are installed into target/peers. benches/peers/ contains their programs and the scenarios for edgelag.
"""

import csv
import datetime
import os
import platform
import shutil
import statistics
import subprocess
import sys
import tempfile
from dataclasses import dataclass
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent
WORK = ROOT / "benches/peers"
PEERS = ROOT / "target/peers"
PYTHON = PEERS / "bin/python"
PACKAGES = ["libcachesim==0.3.5", "numpy>=2", "simpy==4.1.2"]
EDGELAG = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target")) / "release/edgelag"
RUNS = int(os.environ.get("RUNS", "5"))

# Numbers of operations. They match the scenarios.
CACHE_READS = 10_000_000
TRACE_ROWS = 5_000_000
PAIRS = 40_000_000
NUMPY_PAIRS = 10_000_000
JOBS = 2_000_000
SIMPY_JOBS = 200_000
STORE_READS = 3_600_000
SIMPY_STORE_READS = 360_000

KEYS = PEERS / "keys.bin"
TRACE = PEERS / "trace.csv"


@dataclass
class Comparison:
    name: str
    work: str
    # Scenario and options for `edgelag run`, and its number of operations.
    scenario: str
    options: list[str]
    operations: int
    # The peer: its library, program with arguments, and number of operations.
    library: str
    program: list[str]
    peer_operations: int
    # The metric that both programs report, and the accepted relative difference.
    metric: tuple[str, str]
    tolerance: float
    # A program that draws the peer's input, if edgelag does the same during its run.
    drawing: list[str] | None = None


def cache(policy):
    return Comparison(
        f"cache-{policy}",
        f"reads through a bounded cache, {policy.upper()}",
        "benches/peers/cache.toml",
        ["--set", f"site.all.cache.eviction={policy}"],
        CACHE_READS,
        "libcachesim",
        ["cache.py", policy, str(KEYS)],
        CACHE_READS,
        ("hit_ratio", "rate"),
        0.01,
        drawing=["cache.py", "draw", str(CACHE_READS), str(KEYS)],
    )


def trace(name, work, file):
    return Comparison(
        name,
        work,
        "benches/peers/trace.toml",
        ["--set", f"client.users.trace.file={file}"],
        TRACE_ROWS,
        "libcachesim",
        ["cache.py", "lru", str(TRACE)],
        TRACE_ROWS,
        ("hit_ratio", "rate"),
        1e-6,
    )


def pbs(name, work, scenario, delays):
    return Comparison(
        name,
        f"pairs of a write and a read (PBS), {work}",
        scenario,
        [],
        PAIRS,
        "numpy",
        ["pbs.py", delays, str(NUMPY_PAIRS)],
        NUMPY_PAIRS,
        ("fresh_at_commit", "rate"),
        0.002,
    )


COMPARISONS = [
    cache("lru"),
    cache("fifo"),
    cache("sieve"),
    cache("s3-fifo"),
    trace("trace", "rows of a CSV trace through an LRU cache", TRACE),
    trace(
        "trace-packed",
        "the same with the file compressed by gzip; the peer reads it uncompressed",
        f"{TRACE}.gz",
    ),
    pbs("pbs-exponential", "exponential delays", "scenarios/bench/pbs.toml", "exponential"),
    pbs("pbs-lnkd-ssd", "LNKD-SSD", "scenarios/bench/pbs-lnkd-ssd.toml", "lnkd-ssd"),
    Comparison(
        "queue",
        "jobs of an M/M/1 queue, load 0.8",
        "benches/peers/queue.toml",
        [],
        JOBS,
        "SimPy",
        ["mm1.py", str(SIMPY_JOBS)],
        SIMPY_JOBS,
        ("latency", "mean"),
        0.1,
    ),
    Comparison(
        "store",
        "reads of a cached store in three cities",
        "benches/peers/store.toml",
        [],
        STORE_READS,
        "SimPy",
        ["store.py", str(SIMPY_STORE_READS)],
        SIMPY_STORE_READS,
        ("stale_rate", "rate"),
        0.05,
    ),
]


def main():
    chosen = [
        it for it in COMPARISONS if not sys.argv[1:] or it.name.startswith(tuple(sys.argv[1:]))
    ]
    if not chosen:
        sys.exit(f"unknown comparison; there are: {', '.join(it.name for it in COMPARISONS)}")
    if not EDGELAG.exists():
        sys.exit(f"{EDGELAG} does not exist; build it first: cargo build --release")
    install()
    draw()
    print(
        f"{processor()}, {platform.system()}, {datetime.date.today()}; medians of {RUNS} runs, one thread\n"
    )
    print("| work | edgelag, M/s | peer, M/s | ratio | result: edgelag, peer |")
    print("|---|---|---|---|---|", flush=True)
    differ = [it.name for it in chosen if not compare(it)]
    if differ:
        sys.exit(f"\nThe results differ, so the work was not the same: {', '.join(differ)}")


def install():
    """Installs the peers, unless they are there."""
    imports = [PYTHON, "-c", "import libcachesim, numpy, simpy"]
    if PYTHON.exists() and subprocess.run(imports, capture_output=True).returncode == 0:
        return
    print("Installing the peers into target/peers …", file=sys.stderr)
    shutil.rmtree(PEERS, ignore_errors=True)
    for command in (
        [sys.executable, "-m", "venv", PEERS],
        [PYTHON, "-m", "pip", "install", "-q", *PACKAGES],
    ):
        done = subprocess.run(command, capture_output=True, text=True)
        if done.returncode != 0:
            shutil.rmtree(PEERS, ignore_errors=True)
            reason = (done.stderr or done.stdout).strip().splitlines()[-1:]
            sys.exit(f"The peers cannot be installed here: {' '.join(reason)}")


def draw():
    """Draws the keys that libcachesim reads, unless they are there."""
    for operations, file in ((CACHE_READS, KEYS), (TRACE_ROWS, TRACE)):
        if not file.exists():
            print(f"Drawing {file.relative_to(ROOT)} …", file=sys.stderr)
            subprocess.run(
                [PYTHON, WORK / "cache.py", "draw", str(operations), str(file)], check=True
            )


def compare(it):
    """Prints a row of the table. Returns whether the results agree."""
    edgelag, peer, alone = [], [], []
    for _ in range(RUNS):
        seconds, result = run_edgelag(it)
        edgelag.append(seconds / it.operations)
        start, _ = run([PYTHON, WORK / it.program[0]])
        seconds, printed = run([PYTHON, WORK / it.program[0], *it.program[1:]])
        alone.append((seconds - start) / it.peer_operations)
        drawing = (
            run([PYTHON, WORK / it.drawing[0], *it.drawing[1:]])[0] - start if it.drawing else 0
        )
        peer.append(alone[-1] + drawing / it.peer_operations)
    ratio = statistics.median(theirs / ours for ours, theirs in zip(edgelag, peer))
    speed = lambda costs: f"{1e-6 / statistics.median(costs):.2f}"
    peers_speed = speed(peer) + (f" ({speed(alone)})" if it.drawing else "")
    print(
        f"| {it.work} | {speed(edgelag)} | {it.library} {peers_speed} | {ratio:.2f} "
        f"| {it.metric[0]} {result:.4g}, {float(printed):.4g} |",
        flush=True,
    )
    return abs(result / float(printed) - 1) <= it.tolerance


def run_edgelag(it):
    """CPU seconds and the compared result of a run."""
    with tempfile.TemporaryDirectory() as out:
        command = [
            EDGELAG,
            "run",
            ROOT / it.scenario,
            "-q",
            "--threads",
            "1",
            "-o",
            out,
            *it.options,
        ]
        seconds, _ = run(command)
        with open(Path(out) / "summary.csv", newline="") as file:
            rows = [
                row
                for row in csv.DictReader(file)
                if row["location"] == "*" and row["op"] == "read"
            ]
    return seconds, next(
        float(row["value"]) for row in rows if (row["metric"], row["stat"]) == it.metric
    )


def run(command):
    """CPU seconds of a process, and what it prints."""
    process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    printed, errors = process.stdout.read(), process.stderr.read()
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))} failed:\n{errors}")
    return usage.ru_utime + usage.ru_stime, printed


def processor():
    """The name of the processor."""
    try:
        lines = Path("/proc/cpuinfo").read_text().splitlines()
        return next(line.split(": ")[1] for line in lines if line.startswith("model name"))
    except (OSError, StopIteration):
        return platform.processor() or platform.machine()


if __name__ == "__main__":
    main()
