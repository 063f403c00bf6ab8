#!/usr/bin/env python3
"""Checks that trial length doesn't bias results and that runs stay within budget.

    cargo build --release
    benches/audit/length.py --seed 1 --count 200
    benches/audit/length.py --seed 1 --show 7

Each random scenario mixes three to five features, with delays ranging from milliseconds to days.
The audit runs it with default settings and with 8x longer trials, and fails if a metric differs by
well over its margin of error. It also reports runs that are rejected, use over twice the CPU budget
or 1 GB of memory, or can't decide a threshold set to twice the long run's value.
"""

import argparse
import json
import math
import os
import random
import resource
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from audit import TARGET

MINUTE, HOUR, DAY = 60, 3_600, 86_400
REGIONS = ["IAD", "FRA", "SIN"]
MAX_CPU_SECONDS, MAX_BYTES = 40, 1e9

# Metrics to set thresholds on, mapped to their units in the JSON output.
THRESHOLD_UNITS = {"stale_rate": "", "flow_failures": "", "read.p99": "s"}

# Allows for the planner, which ignores delays under 1% of a trial, and for ~1% histogram buckets.
RELATIVE_TOLERANCE = 0.02


class Scenario:
    """A random scenario, stored as TOML lines with dotted keys."""

    def __init__(self, seed, number):
        self.random = random.Random(f"{seed}:{number}")
        self.reads = self.between(20, 20_000)
        self.writes = self.reads * self.between(0.001, 0.2)
        self.keys = int(self.between(100, 1e7))
        self.lines = [f"seed = {number}"]

        skew = self.random.choice([0, 0, 0.7, 0.99])
        self.store(f"keys = {{ count = {self.keys}, popularity.zipf = {skew} }}")
        self.store(f"replicas = {REGIONS}")
        self.users(f"at = {self.random.sample([*REGIONS, 'LHR', 'SYD'], 2)}")
        self.users("namespace = 'kv'")
        self.users(f"reads = '{self.reads:f}/s'")
        self.users(f"writes = '{self.writes:f}/s'")

        replication(self)
        for feature in self.random.sample(FEATURES, self.random.randint(2, 4)):
            feature(self)

    def between(self, low, high):
        return math.exp(self.random.uniform(math.log(low), math.log(high)))

    def time(self, low, high):
        return f"'{self.between(low, high):.4f}s'"

    def delay(self, low, high):
        """Returns TOML for a constant or random delay, typically `low` to `high` seconds."""
        time = self.time(low, high)
        exponential = f"{{ exponential.mean = {time} }}"
        lognormal = f"{{ lognormal = {{ median = {time}, sigma = 1 }} }}"
        return self.random.choice([time, exponential, lognormal])

    def pick(self, *options):
        return self.random.choice(options)

    def store(self, line):
        self.lines.append(f"namespace.kv.{line}")

    def users(self, line):
        self.lines.append(f"client.users.{line}")

    def text(self):
        return "\n".join(self.lines) + "\n"


def replication(s):
    s.store(
        s.pick(
            "replication = 'multi-primary'",
            "replication.quorum = { r = 1, w = 1 }",
            f"replication.primary-backup.lag = {s.delay(0.005, 5 * MINUTE)}",
            f"replication.primary-backup.replay_lag = {s.delay(0.005, MINUTE)}",
            f"replication.primary-backup.fan_out.pull = {s.time(0.1, HOUR)}",
            f"replication.consensus.reads.past = {s.time(1, 5 * MINUTE)}",
            f"replication.gossip.every = {s.time(0.2, MINUTE)}",
        )
    )


def cache(s):
    s.store(f"cache.edge.ttl = {s.time(1, DAY)}")
    s.store(
        s.pick(
            f"cache.edge.stale_while_revalidate = {s.time(1, 30 * DAY)}",
            f"cache.edge.stale_if_error = {s.time(10, DAY)}",
            f"cache.edge.purge.delay = {s.delay(0.01, MINUTE)}",
            f"cache.edge.purge.batch = {s.time(0.1, MINUTE)}",
            f"cache.edge.purge.repeat_after = {s.time(0.1, MINUTE)}",
            f"cache.local.ttl = {s.time(0.1, 5 * MINUTE)}",
        )
    )


def updates(s):
    s.users(f"updates = '{s.writes:f}/s'")
    s.users(f"think = {s.delay(0.01, 10 * MINUTE)}")


def retries(s):
    s.users(f"timeout = {s.time(0.15, 10)}")
    s.users(f"retries = {{ retries = 3, backoff = {s.time(0.01, 5)} }}")


def servers(s):
    service = s.between(0.0005, 0.02)
    count = math.ceil((s.reads + 3 * s.writes) * service / s.between(0.4, 0.9))
    s.store(f"service.exponential.mean = '{service:.6f}s'")
    s.store(f"concurrency = {count}")


def flow(s):
    wait = s.delay(0.01, HOUR)
    s.lines += [
        "client.flow.at = 'FRA'",
        f"client.flow.arrivals.poisson = '{s.between(50 / DAY, 50):f}/s'",
        f"client.flow.steps = [{{ write = 'kv' }}, {{ read = 'kv', at = 'SIN', after = {wait} }}]",
    ]


def expiry(s):
    s.users(f"expires = {s.time(10, DAY)}")


def access(s):
    s.users(f"access = {s.delay(0.002, 0.1)}")


def change_stream(s):
    source = f"{{ namespace = 'kv', lag = {s.delay(0.1, 10 * MINUTE)} }}"
    s.lines += [
        f"namespace.index = {{ keys = {s.keys}, replicas = ['FRA'], source = {source} }}",
        f"client.search = {{ at = 'FRA', namespace = 'index', reads = '{s.reads / 10:f}/s' }}",
    ]


def random_outages(s):
    length = s.between(1, HOUR)
    s.lines += [
        f"fault.outage.what.replica-down.at = '{s.pick(*REGIONS)}'",
        f"fault.outage.for = '{length:.1f}s'",
        f"fault.outage.rate = '{DAY / length / s.between(5, 1_000):f}/day'",
        f"fault.outage.detection_time = {s.time(0.1, 30)}",
    ]


FEATURES = [cache, updates, retries, servers, flow, expiry, access, change_stream, random_outages]


@dataclass
class Run:
    # Keyed by metric name. Empty if the run failed; see `error`.
    metrics: dict
    duration: float
    error: str
    cpu_seconds: float
    peak_bytes: float
    is_inconclusive: bool = False
    is_sampled: bool = False
    summary: str = ""
    cases: int = 1


def timed(arguments, directory, *command):
    """Runs edgelag on one thread. Returns the exit code and a `Run` with only usage and error."""
    with (directory / "stdout").open("w") as stdout, (directory / "stderr").open("w") as stderr:
        process = subprocess.Popen(
            [arguments.edgelag, *command, "--threads", "1"],
            cwd=directory,
            stdout=stdout,
            stderr=stderr,
        )
    resource.prlimit(process.pid, resource.RLIMIT_CPU, (arguments.timeout, arguments.timeout))
    _, status, usage = os.wait4(process.pid, 0)
    process.returncode = os.waitstatus_to_exitcode(status)

    result = Run({}, 0, "", usage.ru_utime + usage.ru_stime, 1_024 * usage.ru_maxrss)
    if process.returncode not in (0, 1, 3):
        lines = (directory / "stderr").read_text().splitlines()
        errors = [line for line in lines if "error" in line or "panicked" in line]
        result.error = errors[0] if errors else "timed out"
    return process.returncode, result


def run(arguments, scenario, *options):
    """Runs `scenario`, which is either TOML source or a `Path`, and parses the results."""
    with tempfile.TemporaryDirectory() as name:
        directory = Path(name)
        file = scenario
        if isinstance(scenario, str):
            file = directory / "s.toml"
            file.write_text(scenario)
        command = ["run", file, "-o", "out", "--format", "json", *options]
        code, result = timed(arguments, directory, *command)
        if result.error:
            return result

        result.is_inconclusive = code == 3
        document = json.loads((directory / "stdout").read_text())
        result.summary = " ".join(document["summary"])
        result.metrics = {metric["metric"]: metric for metric in document["metrics"]}
        manifest = json.loads((directory / "out/run.json").read_text())
        result.duration = manifest["cases"][0]["duration_s"]
        result.cases = len(manifest["cases"])
        result.is_sampled = "sample" in manifest["cases"][0]
        return result


def differ(short, long):
    """Tests whether two confidence intervals are disjoint even at double width (over 4σ apart)."""
    pair = (short, long)
    if any(metric[field] is None for metric in pair for field in ("value", "ci_lo", "ci_hi")):
        return False
    if any(metric["at_least"] for metric in pair) or short["metric"].endswith(".max"):
        return False

    low, high = sorted(pair, key=lambda metric: metric["value"])
    margins = low["ci_hi"] - low["value"] + high["value"] - high["ci_lo"]
    return high["value"] - low["value"] > 2 * margins + RELATIVE_TOLERANCE * high["value"]


def undecided_thresholds(short, long):
    """Builds thresholds at twice `long`'s values, skipping any that `short` already passes."""
    thresholds = []
    for name, unit in THRESHOLD_UNITS.items():
        limit = 2 * (long.metrics.get(name, {}).get("value") or 0)
        high = short.metrics.get(name, {}).get("ci_hi")
        is_valid = limit > 0 and (unit or limit < 1)
        if is_valid and (high is None or high >= limit):
            thresholds.append(f"{name} < {limit:.15f}{unit}")
    return thresholds


def budget_findings(result):
    if result.cpu_seconds <= result.cases * MAX_CPU_SECONDS and result.peak_bytes <= MAX_BYTES:
        return []
    cost = f"{result.cpu_seconds:.0f} CPU seconds, {result.peak_bytes / 1e6:.0f} MB"
    return [("over budget", cost)]


def audit_scenario(arguments, number):
    """Audits one scenario and returns its findings as (kind, details) pairs."""
    text = Scenario(arguments.seed, number).text()
    short = run(arguments, text)

    findings = budget_findings(short)
    if short.error:
        return [*findings, ("no result", short.error)]

    options = ["--duration", f"{8 * short.duration:.0f}s", "--trials", "4"]
    if short.is_sampled:
        # Keep sampling on despite the explicit duration. sampled_vs_full.py covers unsampled runs.
        options += ["--set", "sample=800000"]
    long = run(arguments, text, *options)
    if long.error:
        return [*findings, ("not compared", long.error)]

    if thresholds := undecided_thresholds(short, long):
        rerun = run(arguments, text, *(f"--require={threshold}" for threshold in thresholds))
        findings = findings or budget_findings(rerun)
        if rerun.error or rerun.is_inconclusive:
            findings.append(("inconclusive", rerun.error or ", ".join(thresholds)))

    changes = [
        f"{name} {metric['value']:.4g} -> {long.metrics[name]['value']:.4g}"
        for name, metric in short.metrics.items()
        if name in long.metrics and differ(metric, long.metrics[name])
    ]
    return [*findings, ("differs", ", ".join(changes)) if changes else ("agrees", "")]


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--edgelag", type=os.path.abspath, default=TARGET / "release/edgelag")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=200)
    parser.add_argument("--only", type=int, nargs="+", metavar="NUMBER", help="run just these")
    parser.add_argument("--timeout", type=int, default=300, help="CPU seconds per run")
    parser.add_argument("--show", type=int, metavar="NUMBER", help="print one scenario")
    arguments = parser.parse_args()
    if arguments.show is not None:
        print(Scenario(arguments.seed, arguments.show).text())
        return

    numbers = arguments.only or range(arguments.count)
    counts = dict.fromkeys(
        ["agrees", "differs", "not compared", "no result", "inconclusive", "over budget"], 0
    )
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        results = pool.map(lambda number: audit_scenario(arguments, number), numbers)
        for number, findings in zip(numbers, results, strict=True):
            for kind, details in findings:
                counts[kind] += 1
                if details:
                    print(f"{kind}: --seed {arguments.seed} --show {number}: {details}", flush=True)

    print(", ".join(f"{kind}: {count}" for kind, count in counts.items()))
    if counts["differs"] or not counts["agrees"]:
        sys.exit("Not reached: results that are independent of the trial length")


if __name__ == "__main__":
    main()
