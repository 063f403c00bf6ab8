#!/usr/bin/env python3
"""Benchmarks edgelag against other simulators on equivalent workloads and prints the speedups.

    cargo build --release
    python3 benches/peers.py              all comparisons, about ten minutes
    python3 benches/peers.py pbs queue    only comparisons with these name prefixes

Each comparison alternates between edgelag and its peer RUNS times (an environment variable, default
5) and reports medians. Timings are single-threaded process CPU time, minus Python's startup and
imports. Bounded-cache timings include key generation on both sides. libcachesim relies on numpy for
that, so its replay-only throughput appears in parentheses. Trace replays generate no keys.

To verify that they did the same work, both sides report a simulated metric. The comparison fails if
the values disagree.

Peers are installed in target/peers. Their scripts and the matching scenarios are in benches/peers/.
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
from typing import NamedTuple

from commands import EDGELAG, ROOT, RUNS, print_header, print_row

WORK = ROOT / "benches/peers"
PEERS = ROOT / "target/peers"
PYTHON = PEERS / "bin/python"
PACKAGES = ["libcachesim==0.3.5", "numpy>=2", "simpy==4.1.2"]

# Operation counts. Keep these in sync with the scenario files.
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
    # The scenario, options, and operation count for `edgelag run`.
    scenario: str
    options: list[str]
    operations: int
    # The peer's library, script with arguments, and operation count.
    library: str
    program: list[str]
    peer_operations: int
    # The metric that both sides must agree on, within a relative tolerance.
    metric: str
    stat: str
    tolerance: float
    # The command that generates the peer's input. Set if edgelag's time includes the same work.
    drawing: list[str] | None = None


def cache(policy):
    return Comparison(
        name=f"cache-{policy}",
        work=f"reads through a bounded cache, {policy.upper()}",
        scenario="benches/peers/cache.toml",
        options=["--set", f"site.all.capacity.eviction={policy}"],
        operations=CACHE_READS,
        library="libcachesim",
        program=["cache.py", policy, str(KEYS)],
        peer_operations=CACHE_READS,
        metric="hit_ratio",
        stat="rate",
        tolerance=0.01,
        drawing=["cache.py", "draw", str(CACHE_READS), str(KEYS)],
    )


def trace(name, work, file):
    return Comparison(
        name=name,
        work=work,
        scenario="benches/peers/trace.toml",
        options=["--set", f"client.users.trace.file={file}"],
        operations=TRACE_ROWS,
        library="libcachesim",
        program=["cache.py", "lru", str(TRACE)],
        peer_operations=TRACE_ROWS,
        metric="hit_ratio",
        stat="rate",
        tolerance=1e-6,
    )


def pbs(delays, work, scenario):
    return Comparison(
        name=f"pbs-{delays}",
        work=f"pairs of a write and a read (PBS), {work}",
        scenario=scenario,
        options=[],
        operations=PAIRS,
        library="numpy",
        program=["pbs.py", delays, str(NUMPY_PAIRS)],
        peer_operations=NUMPY_PAIRS,
        metric="fresh_at_commit",
        stat="rate",
        tolerance=0.002,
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
    pbs("exponential", "exponential delays", "scenarios/bench/pbs.toml"),
    pbs("lnkd-ssd", "LNKD-SSD", "scenarios/bench/pbs-lnkd-ssd.toml"),
    Comparison(
        name="queue",
        work="jobs of an M/M/1 queue, load 0.8",
        scenario="benches/peers/queue.toml",
        options=[],
        operations=JOBS,
        library="SimPy",
        program=["mm1.py", str(SIMPY_JOBS)],
        peer_operations=SIMPY_JOBS,
        metric="latency",
        stat="mean",
        tolerance=0.1,
    ),
    Comparison(
        name="store",
        work="reads of a cached store in three cities",
        scenario="benches/peers/store.toml",
        options=[],
        operations=STORE_READS,
        library="SimPy",
        program=["store.py", str(SIMPY_STORE_READS)],
        peer_operations=SIMPY_STORE_READS,
        metric="stale_rate",
        stat="rate",
        tolerance=0.05,
    ),
]


class Run(NamedTuple):
    """Measurements from one edgelag or peer run. Costs are in CPU seconds per operation."""

    result: float
    cost: float
    # Input generation time, already included in `cost`.
    generation_cost: float = 0


class ProcessResult(NamedTuple):
    cpu_seconds: float
    output: str


def main():
    prefixes = tuple(sys.argv[1:]) or ""
    comparisons = [comparison for comparison in COMPARISONS if comparison.name.startswith(prefixes)]
    if not comparisons:
        names = [comparison.name for comparison in COMPARISONS]
        sys.exit(f"unknown comparison; there are: {', '.join(names)}")
    if not EDGELAG.exists():
        sys.exit(f"{EDGELAG} does not exist; build it first: cargo build --release")

    install()
    generate_traces()

    machine = f"{cpu_model()}, {platform.system()}"
    print(f"{machine}, {datetime.date.today()}; medians of {RUNS} runs, one thread\n")
    print_header("work", "edgelag, M/s", "peer, M/s", "ratio", "result: edgelag, peer")

    mismatches = []
    for comparison in comparisons:
        if not compare(comparison):
            mismatches.append(comparison.name)
    if mismatches:
        sys.exit(f"\nThe results differ, so the work was not the same: {', '.join(mismatches)}")


def install():
    """Installs the peer libraries in a virtual environment if they are missing."""
    imports = [PYTHON, "-c", "import libcachesim, numpy, simpy"]
    if PYTHON.exists() and subprocess.run(imports, capture_output=True).returncode == 0:
        return

    print("Installing the peers into target/peers …", file=sys.stderr)
    shutil.rmtree(PEERS, ignore_errors=True)
    for command in (
        [sys.executable, "-m", "venv", PEERS],
        [PYTHON, "-m", "pip", "install", "-q", *PACKAGES],
    ):
        process = subprocess.run(command, capture_output=True, text=True)
        if process.returncode != 0:
            shutil.rmtree(PEERS, ignore_errors=True)
            reason = (process.stderr or process.stdout).strip().splitlines()[-1:]
            sys.exit(f"The peers cannot be installed here: {' '.join(reason)}")


def generate_traces():
    """Generates any missing input traces for libcachesim."""
    for operations, file in ((CACHE_READS, KEYS), (TRACE_ROWS, TRACE)):
        if not file.exists():
            print(f"Drawing {file.relative_to(ROOT)} …", file=sys.stderr)
            run_peer_program("cache.py", "draw", str(operations), str(file))


def compare(comparison):
    """Runs a comparison and prints its table row. Returns whether the two results agree."""
    ours = []
    theirs = []
    for _ in range(RUNS):
        ours.append(run_edgelag(comparison))
        theirs.append(run_peer(comparison))

    peer_speed = speed(run.cost for run in theirs)
    if comparison.drawing:
        peer_speed += f" ({speed(run.cost - run.generation_cost for run in theirs)})"
    ratio = statistics.median(peer.cost / run.cost for run, peer in zip(ours, theirs))

    result = ours[-1].result
    peer_result = theirs[-1].result
    print_row(
        comparison.work,
        speed(run.cost for run in ours),
        f"{comparison.library} {peer_speed}",
        f"{ratio:.2f}",
        f"{comparison.metric} {result:.4g}, {peer_result:.4g}",
    )
    return abs(result / peer_result - 1) <= comparison.tolerance


def speed(costs):
    """Formats the median cost as throughput, in millions of operations per CPU second."""
    return f"{1e-6 / statistics.median(costs):.2f}"


def run_edgelag(comparison):
    with tempfile.TemporaryDirectory() as out:
        options = ["--quiet", "--threads=1", f"--out={out}", *comparison.options]
        process = execute([EDGELAG, "run", ROOT / comparison.scenario, *options])
        with open(Path(out) / "summary.csv", newline="") as file:
            rows = list(csv.DictReader(file))

    filters = {"location": "*", "op": "read", "metric": comparison.metric, "stat": comparison.stat}
    # A cold start splits the results into phases, but the peers report on the whole run.
    phases = [row for row in rows if filters.items() <= row.items()]
    values = [float(row["value"]) for row in phases]
    value = statistics.fmean(values, weights=[int(row["n"]) for row in phases])
    return Run(value, process.cpu_seconds / comparison.operations)


def run_peer(comparison):
    # Measure startup overhead: with no arguments, a script imports its libraries and exits.
    startup = run_peer_program(comparison.program[0]).cpu_seconds
    process = run_peer_program(*comparison.program)
    work = process.cpu_seconds - startup

    drawing = 0
    if comparison.drawing:
        drawing = run_peer_program(*comparison.drawing).cpu_seconds - startup

    operations = comparison.peer_operations
    return Run(float(process.output), (work + drawing) / operations, drawing / operations)


def run_peer_program(name, *arguments):
    return execute([PYTHON, WORK / name, *arguments])


def execute(command):
    """Runs `command` and returns its CPU time and stdout. Aborts the benchmark on failure."""
    process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    output = process.stdout.read()
    errors = process.stderr.read()

    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)
    if process.returncode != 0:
        sys.exit(f"{' '.join(map(str, command))} failed:\n{errors}")
    return ProcessResult(usage.ru_utime + usage.ru_stime, output)


def cpu_model():
    try:
        lines = Path("/proc/cpuinfo").read_text().splitlines()
        return next(line.split(": ")[1] for line in lines if line.startswith("model name"))
    except (OSError, StopIteration):
        return platform.processor() or platform.machine()


if __name__ == "__main__":
    main()
