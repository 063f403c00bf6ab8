#!/usr/bin/env python3
"""Detects sampling bias by running random scenarios with and without sampling.

    cargo build --release
    benches/audit/sampled_vs_full.py --seed 1 --count 200
    benches/audit/sampled_vs_full.py --seed 2 --count 9 --ratio 1000
    benches/audit/sampled_vs_full.py --seed 1 --show 17
    benches/audit/sampled_vs_full.py --incidents --seed 3 --count 150
    benches/audit/sampled_vs_full.py --incidents --seed 3 --count 30 --solve

A metric differs if its 95% confidence intervals are disjoint and its values are over 10% apart.
Fractions near 1 are compared by their complements, so 99% and 98% differ. A difference that
reproduces with a second seed is a silent error and fails the audit. A sampled run may omit metrics
as inconclusive, but the remaining metrics must still agree.

With --incidents, every scenario has busy queues, an incident, and thresholds. The audit fails if a
threshold passes in one run and fails in the other. Differing metrics are counted but tolerated.

With --solve, the sampled run searches for the minimum machine count. A full run must not fail with
2% more machines, or pass after removing over 10% of them (at least two). The search uses few trials
to save time. If its answer is too high and it asks for more trials, it runs again with the default.

Uses only the standard library.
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

import incidents
from audit import TARGET
from traffic import SERVICE, draw, render_settings, seconds

SAMPLE, FULL_TRIALS, SAMPLED_TRIALS = 20_000, 4, 8
# One tenth of the default sample size, to keep the matching full runs affordable.
INCIDENT_SAMPLE = 60_000
TOLERANCE = 0.1
# Ignore time differences too small to show up in a summary.
MIN_SECONDS = 1e-4
# Statistics used by summaries and thresholds. Excludes maxima, which are only ever lower bounds.
COMPARED = {
    "rate": """error_rate stale_rate hit_ratio origin_requests throughput lost_writes lost_updates
        flow_failures polls utilization queue_rejections not_found""",
    "mean": "latency queue_wait retries flow_retries",
    "p50": "latency staleness flow_time",
    "p99": "latency staleness flow_time",
    "per_incident": "longest_outage failed_requests lost_writes",
    "per_month": "cost",
}
SERVER_METRICS = ("utilization", "queue_wait", "queue_rejections")
OUTCOMES = ("agrees", "inconclusive", "not sampled", "SILENT", "OPPOSITE", "ERROR")
DEFECTS = OUTCOMES[3:]


class RunError(Exception):
    pass


class OverloadError(RunError):
    """A full run stopped, because millions of requests were queued."""


@dataclass
class Result:
    family: str
    outcome: str
    details: str = ""
    compared: int = 0
    differing: int = 0


def run(edgelag, settings):
    command = [edgelag, "run", "-", "--threads", "1", "--format", "json", "--no-progress"]
    with tempfile.TemporaryDirectory() as directory:
        process = subprocess.run(
            command,
            input=render_settings(settings),
            cwd=directory,
            text=True,
            capture_output=True,
            check=False,
        )
    if process.returncode not in (0, 1, 3):
        message = process.stderr[process.stderr.find("error") :].split("\n")[0]
        is_overload = settings["sample"] == "off" and "requests waited for servers" in message
        raise (OverloadError if is_overload else RunError)(message)
    return json.loads(process.stdout)


def peak_utilization(results):
    loads = (row["value"] for row in results["estimates"] if row["metric"] == "utilization")
    return max(loads, default=0)


def calibrated_settings(arguments, draft):
    """Returns settings with service times scaled so the busiest server hits `draft.utilization`."""
    settings = draft.settings
    if draft.utilization is None:
        return settings

    idle = {key: "1us" if value == SERVICE else value for key, value in settings.items()}
    idle = {key: value for key, value in idle.items() if not key.endswith("queue")} | {"trials": 1}
    if arguments.incidents:
        pilot = run(arguments.edgelag, idle | {"sample": INCIDENT_SAMPLE})
    else:
        baseline = {
            key: value for key, value in idle.items() if not key.startswith(("peak.", "fault."))
        }
        pilot = run(arguments.edgelag, baseline | {"duration": "2s", "sample": "off"})

    service = seconds(1e-6 * draft.utilization / peak_utilization(pilot))
    return {key: service if value == SERVICE else value for key, value in settings.items()}


def estimates(results):
    """Returns the estimates to compare, keyed by name."""
    rows = {}
    for row in results["estimates"]:
        is_main = row["location"] == "*" or row["metric"] in SERVER_METRICS
        is_compared = row["metric"] in COMPARED.get(row["stat"], "").split()
        if is_main and is_compared and isinstance(row["value"], int | float):
            parts = (row[key] for key in ("namespace", "location", "op", "metric", "stat", "phase"))
            rows[" ".join(part for part in parts if part != "*")] = row
    return rows


def interval(row):
    low, high = row["ci_lo"], row["ci_hi"]
    return -math.inf if low is None else low, high if isinstance(high, int | float) else math.inf


def summary_contains(results, phrase):
    return any(phrase in line for line in results["summary"])


def differences(full, sampled):
    """Describes each estimate that differs, keyed by (name, whether the sample is higher)."""
    diffs = {}
    if summary_contains(sampled, "overload") and not summary_contains(full, "overload"):
        diffs["overloaded", True] = "only the sample is overloaded"

    sampled_rows = estimates(sampled)
    for name, row in estimates(full).items():
        if name not in sampled_rows:
            continue

        (low, high), (other_low, other_high) = interval(row), interval(sampled_rows[name])
        value, other = row["value"], sampled_rows[name]["value"]
        scale = max(value, other)
        if row["unit"] == "1" and scale <= 1 and row["metric"] != "utilization":
            scale = min(scale, 1 - min(value, other))
        tolerance = max(TOLERANCE * scale, MIN_SECONDS if row["unit"] == "s" else 0)
        if (other_low > high or other_high < low) and abs(value - other) > tolerance:
            diffs[name, other > value] = f"{name}: full {value:.4g}, sampled {other:.4g}"
    return diffs


def opposite_verdicts(full, sampled):
    pairs = zip(full.get("thresholds", []), sampled.get("thresholds", []), strict=True)
    return [
        f"{one['threshold']}: full {one['status']} ({one['value']}), sampled {other['value']}"
        for one, other in pairs
        if {one["status"], other["status"]} == {"pass", "fail"}
    ]


def run_full(arguments, settings, seed):
    return run(arguments.edgelag, settings | {"seed": seed, "trials": FULL_TRIALS, "sample": "off"})


def run_sampled(arguments, settings, seed):
    return run(arguments.edgelag, settings | {"seed": 100 + seed, "trials": SAMPLED_TRIALS})


def compare(arguments, family, settings):
    sampled = run_sampled(arguments, settings, 1)
    if not sampled.get("sample"):
        return Result(family, "not sampled")

    outcome = "inconclusive" if summary_contains(sampled, "a sample can't reproduce") else "agrees"
    if outcome == "inconclusive" and not sampled["estimates"]:
        return Result(family, outcome)

    try:
        full = run_full(arguments, settings, 1)
    except OverloadError:
        if peak_utilization(sampled) >= 1:
            return Result(family, outcome)
        return Result(family, "SILENT", "only the full run is overloaded")

    if opposite := opposite_verdicts(full, sampled):
        return Result(family, "OPPOSITE", "; ".join(opposite))

    first = differences(full, sampled)
    if arguments.incidents:
        compared = estimates(full).keys() & estimates(sampled).keys()
        return Result(family, outcome, compared=len(compared), differing=len(first))

    if first:
        second = differences(run_full(arguments, settings, 2), run_sampled(arguments, settings, 2))
        if confirmed := [text for key, text in second.items() if key in first]:
            return Result(family, "SILENT", "; ".join(confirmed[:4]))
    return Result(family, outcome)


def compare_solutions(arguments, family, settings):
    # Check only queue thresholds. Adding machines can't fix the errors and latency from a fault.
    thresholds = [text for text in settings["require"] if text.startswith("queue_wait")]
    if "namespace.kv.queue" in settings:
        thresholds.append("queue_rejections < 1%")
    settings = settings | {"require": thresholds}

    search = settings | {"minimize": "machines"}
    results = run_sampled(arguments, search, 1)
    outcome = check_solution(arguments, family, settings, results)
    if outcome.outcome == "SILENT" and summary_contains(results, "raise or remove `trials`"):
        results = run(arguments.edgelag, search | {"seed": 101})
        outcome = check_solution(arguments, family, settings, results)
    return outcome


def check_solution(arguments, family, settings, results):
    solved = results["solved"][0].get("value")
    if solved is None:
        return Result(family, "inconclusive")

    def statuses(machines):
        try:
            results = run_full(arguments, settings | {"namespace.kv.machines": machines}, 1)
        except OverloadError:
            return {"fail"}
        return {threshold["status"] for threshold in results["thresholds"]}

    if "fail" in statuses(int(1.02 * solved)):
        return Result(family, "OPPOSITE", f"{solved:.0f} machines are too few")
    fewer = min(int(solved) - 2, math.ceil(solved / 1.1) - 1)
    if fewer > 0 and statuses(fewer) == {"pass"}:
        return Result(family, "SILENT", f"{solved:.0f} machines, but {fewer} suffice")
    return Result(family, "agrees", f"{solved:.0f} machines")


def scenario(arguments, number):
    """Generates scenario `number` with sampling enabled. Returns (family, settings)."""
    source, sample = (incidents.draw, INCIDENT_SAMPLE) if arguments.incidents else (draw, SAMPLE)
    family, draft = source(arguments.seed, number, arguments.ratio * sample)
    return family, calibrated_settings(arguments, draft) | {"sample": sample}


def evaluate(arguments, number):
    family = "unknown"
    try:
        family, settings = scenario(arguments, number)
        return (compare_solutions if arguments.solve else compare)(arguments, family, settings)
    except RunError as error:
        is_rejected = "cannot be sampled" in str(error)
        return Result(family, "not sampled" if is_rejected else "ERROR", str(error))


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
    parser.add_argument("--count", type=int, default=18)
    parser.add_argument("--ratio", type=int, default=10, help="operations for each sampled one")
    parser.add_argument("--incidents", action="store_true", help="busy queues in incidents")
    parser.add_argument("--solve", action="store_true", help="with --incidents: compare searches")
    parser.add_argument("--show", type=int, metavar="NUMBER", help="print one scenario")
    return parser.parse_args()


def main():
    arguments = parse_arguments()
    if arguments.show is not None:
        print(render_settings(scenario(arguments, arguments.show)[1]))
        return

    results = []
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        for result in pool.map(lambda number: evaluate(arguments, number), range(arguments.count)):
            if result.outcome in DEFECTS:
                print(f"{result.outcome}: --show {len(results)}: {result.details}", flush=True)
            results.append(result)

    print_table(results)
    if compared := sum(result.compared for result in results):
        print(f"{sum(result.differing for result in results)} of {compared} estimates differ")
    if any(result.outcome in DEFECTS for result in results):
        sys.exit("Not reached: no disagreement and no error")


if __name__ == "__main__":
    main()
