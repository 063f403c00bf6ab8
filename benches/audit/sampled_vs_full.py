#!/usr/bin/env python3
"""Compares sampled runs with full runs of the same random scenarios.

    cargo build --release
    benches/audit/sampled_vs_full.py --seed 1 --count 200
    benches/audit/sampled_vs_full.py --seed 2 --count 11 --ratio 1000
    benches/audit/sampled_vs_full.py --seed 1 --show 17

A metric differs if its two 95% intervals don't overlap and its values are more than 10% apart. A
share is compared at its nearer end, so 99% and 98% differ. If that happens again with another seed,
the disagreement is silent, and the benchmark fails. A sample may instead leave metrics out and call
them inconclusive; the others must still agree.

Needs only the standard library.
"""

import argparse
import json
import math
import os
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from audit import TARGET
from traffic import SERVICE, draw, seconds, text_of

SAMPLE, FULL_TRIALS, SAMPLED_TRIALS = 20_000, 4, 8
TOLERANCE = 0.1
# Smaller differences of times are below what summaries print.
MIN_SECONDS = 1e-4
# The statistics that summaries and thresholds use. Maxima are only lower bounds in any run.
COMPARED = {
    "rate": """error_rate stale_rate hit_ratio origin_requests throughput lost_writes lost_updates
        flow_failures polls utilization queue_rejections not_found""",
    "mean": "latency queue_wait retries flow_retries",
    "p50": "latency staleness flow_time",
    "p99": "latency staleness flow_time",
    "per_incident": "longest_outage failed_requests lost_writes",
    "per_month": "cost",
}
OF_SERVERS = ("utilization", "queue_wait", "queue_rejections")
OUTCOMES = ("agrees", "inconclusive", "not sampled", "SILENT", "ERROR")


class RunError(Exception):
    pass


@dataclass
class Result:
    family: str
    outcome: str
    details: str = ""


def run(edgelag, settings):
    command = [edgelag, "run", "-", "--threads", "1", "--format", "json", "--no-progress"]
    with tempfile.TemporaryDirectory() as folder:
        done = subprocess.run(
            command,
            input=text_of(settings),
            cwd=folder,
            text=True,
            capture_output=True,
            check=False,
        )
    if done.returncode not in (0, 1, 3):
        raise RunError(done.stderr[done.stderr.find("error") :].split("\n")[0])
    return json.loads(done.stdout)


def settings_of(edgelag, draft):
    """Scales the service times so that the busiest servers have their utilization in calm times."""
    settings = draft.settings
    if draft.utilization is None:
        return settings

    calm = {key: it for key, it in settings.items() if not key.startswith(("peak.", "fault."))}
    calm |= {key: "1us" for key, it in calm.items() if it == SERVICE}
    calm = {key: it for key, it in calm.items() if not key.endswith("queue")}
    pilot = run(edgelag, calm | {"duration": "2s", "trials": 1, "sample": "off"})
    loads = [it["value"] for it in pilot["estimates"] if it["metric"] == "utilization"]
    service = seconds(1e-6 * draft.utilization / max(loads))
    return {key: service if it == SERVICE else it for key, it in settings.items()}


def estimates(results):
    """The compared estimates, by name."""
    found = {}
    for row in results["estimates"]:
        is_main = row["location"] == "*" or row["metric"] in OF_SERVERS
        is_compared = row["metric"] in COMPARED.get(row["stat"], "").split()
        if is_main and is_compared and isinstance(row["value"], int | float):
            parts = (row[key] for key in ("namespace", "location", "op", "metric", "stat", "phase"))
            found[" ".join(part for part in parts if part != "*")] = row
    return found


def interval(row):
    low, high = row["ci_lo"], row["ci_hi"]
    return -math.inf if low is None else low, high if isinstance(high, int | float) else math.inf


def says(results, words):
    return any(words in line for line in results["summary"])


def differences(full, sampled):
    """The estimates that differ, by their name and the direction of the difference."""
    found = {}
    if says(sampled, "overload") and not says(full, "overload"):
        found["overloaded", True] = "only the sample is overloaded"

    others = estimates(sampled)
    for name, row in estimates(full).items():
        if name not in others:
            continue

        (low, high), (other_low, other_high) = interval(row), interval(others[name])
        value, other = row["value"], others[name]["value"]
        scale = max(value, other)
        if row["unit"] == "1" and scale <= 1 and row["metric"] != "utilization":
            scale = min(scale, 1 - min(value, other))
        least = max(TOLERANCE * scale, MIN_SECONDS if row["unit"] == "s" else 0)
        if (other_low > high or other_high < low) and abs(value - other) > least:
            found[name, other > value] = f"{name}: full {value:.4g}, sampled {other:.4g}"
    return found


def compare(edgelag, family, settings):
    def full(seed):
        return run(edgelag, settings | {"seed": seed, "trials": FULL_TRIALS, "sample": "off"})

    def sample(seed):
        return run(edgelag, settings | {"seed": seed, "trials": SAMPLED_TRIALS, "sample": SAMPLE})

    sampled = sample(101)
    if not sampled.get("sample"):
        return Result(family, "not sampled")

    outcome = "inconclusive" if says(sampled, "a sample can't reproduce") else "agrees"
    if outcome == "inconclusive" and not sampled["estimates"]:
        return Result(family, outcome)

    first = differences(full(1), sampled)
    second = differences(full(2), sample(102)) if first else {}
    if confirmed := [text for key, text in second.items() if key in first]:
        return Result(family, "SILENT", "; ".join(confirmed[:4]))
    return Result(family, outcome)


def judge(arguments, number):
    family, draft = draw(arguments.seed, number, arguments.ratio * SAMPLE)
    try:
        settings = settings_of(arguments.edgelag, draft)
        return compare(arguments.edgelag, family, settings)
    except RunError as error:
        is_refusal = "cannot be sampled" in str(error)
        return Result(family, "not sampled" if is_refusal else "ERROR", str(error))


def print_table(results):
    counts = defaultdict(Counter)
    for result in results:
        counts[result.family][result.outcome] += 1
    counts["all"] = Counter(result.outcome for result in results)

    print(f"{'':9}" + "".join(f"{outcome:>14}" for outcome in OUTCOMES))
    for family, count in counts.items():
        print(f"{family:9}" + "".join(f"{count[outcome]:>14}" for outcome in OUTCOMES))


def parse_arguments():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--edgelag", type=os.path.abspath, default=TARGET / "release/edgelag")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=22)
    parser.add_argument("--ratio", type=int, default=10, help="operations for each sampled one")
    parser.add_argument("--show", type=int, metavar="NUMBER", help="print one scenario")
    return parser.parse_args()


def main():
    arguments = parse_arguments()
    if arguments.show is not None:
        _, draft = draw(arguments.seed, arguments.show, arguments.ratio * SAMPLE)
        print(text_of(settings_of(arguments.edgelag, draft) | {"sample": SAMPLE}))
        return

    results = []
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        for result in pool.map(lambda number: judge(arguments, number), range(arguments.count)):
            if result.outcome in ("SILENT", "ERROR"):
                print(f"{result.outcome}: --show {len(results)}: {result.details}", flush=True)
            results.append(result)

    print_table(results)
    if any(result.outcome in ("SILENT", "ERROR") for result in results):
        sys.exit("Not reached: no silent disagreement and no error")


if __name__ == "__main__":
    main()
