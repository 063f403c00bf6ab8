#!/usr/bin/env python3
"""Checks that equivalent scenarios agree.

    cargo build --release
    benches/audit/equivalent.py --seed 1 --count 200
    benches/audit/equivalent.py --seed 1 --show 17
    benches/audit/equivalent.py --scenario scenarios/partition.toml

Each random scenario has an incident, and gets one change that must not affect its results, such as
swapping the ends of a two-way link. A scenario file gets every change that applies to it. A metric
differs if its 95% confidence intervals are disjoint and its values are over 10% apart. A difference
that repeats on a second seed fails the audit.

Uses only the standard library.
"""

import argparse
import json
import math
import os
import random
import subprocess
import sys
import tempfile
import tomllib
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from audit import TARGET
from traffic import STORES, Draft, dotted, rate, render_settings, seconds

TOLERANCE = 0.1
# Ignore differences too small to show up in a summary, by unit.
FLOORS = {"s": 1e-3, "1": 1e-4}
# How long a recovery lasts is itself an estimate, so these phases don't cover the same time.
UNSTABLE_PHASES = ("recovery", "after")
SAMPLE = 5_000


class RunError(Exception):
    pass


@dataclass
class Run:
    # The rows of summary.csv for all locations together, keyed by name.
    rows: dict
    duration: float
    is_shortened: bool


def run(edgelag, settings, seed):
    command = [edgelag, "run", "-", "-o", "out", "--threads", "1", "--format", "json"]
    with tempfile.TemporaryDirectory() as directory:
        text = render_settings(settings | {"seed": seed})
        process = subprocess.run(
            command, input=text, cwd=directory, text=True, capture_output=True, check=False
        )
        if process.returncode not in (0, 1, 3):
            raise RunError(process.stderr[process.stderr.find("error") :].split("\n")[0])
        manifest = json.loads(Path(directory, "out/run.json").read_text())

    rows = {}
    for row in json.loads(process.stdout)["estimates"]:
        if row["location"] == "*" and is_invariant(row):
            parts = (row[key] for key in ("case", "namespace", "op", "metric", "stat", "phase"))
            rows[" ".join(part for part in parts if part not in ("", "*"))] = row
    case = manifest["cases"][0]
    return Run(rows, case["duration_s"], "sample" in case)


def is_invariant(row):
    """Leaves out the values that depend on a trial's length by definition."""
    # The requests that a fault slows down in flight count as `before`, and can make up its tail.
    is_tail = row["metric"] in ("latency", "flow_time") and row["stat"].startswith("p9")
    if is_tail and row["phase"] == "before":
        return False
    return row["stat"] != "max" and row["metric"] != "flow_changes"


def incidents(settings):
    """Returns the key prefix of each scheduled fault and peak, such as `fault.cut`."""
    timed = (key.rpartition(".") for key in settings if key.endswith((".for", ".start")))
    return sorted({table for table, _, _ in timed if table.startswith(("fault.", "peak."))})


def only_incident(settings):
    """Returns the incident's key prefix, or None if anything else depends on time."""
    tables = incidents(settings)
    has_day = any(".day." in key for key in settings)
    return tables[0] if len(tables) == 1 and not has_day else None


class Change:
    """Turns a scenario into an equivalent one. `applies` says whether it can."""

    def before(self, settings):
        return settings

    def keeps(self, row, _other):
        """Says whether a metric must stay the same."""
        return not row["phase"].startswith(UNSTABLE_PHASES)


class SwapEnds(Change):
    def applies(self, settings):
        is_one_way = any(key.endswith(".one_way") for key in settings)
        return not is_one_way and any(key.endswith(".from") and ".link-" in key for key in settings)

    def after(self, settings, _run):
        swapped = dict(settings)
        for key in settings:
            if key.endswith(".from") and ".link-" in key:
                other = key.removesuffix("from") + "to"
                swapped[key], swapped[other] = settings[other], settings[key]
        return swapped


class Shift(Change):
    def applies(self, settings):
        return only_incident(settings) is not None

    def after(self, settings, run):
        return settings | {f"{only_incident(settings)}.start": seconds(4 * run.duration)}


class LengthenFault(Change):
    SHORT, LONG = 40, 600

    def applies(self, settings):
        return (only_incident(settings) or "").startswith("fault.")

    def before(self, settings):
        return settings | {f"{only_incident(settings)}.for": seconds(self.SHORT)}

    def after(self, settings, _run):
        return settings | {f"{only_incident(settings)}.for": seconds(self.LONG)}

    def keeps(self, row, other):
        # A longer fault can add an outage, such as when replicas catch up, but can't shorten one.
        if row["metric"] == "longest_outage":
            return other["value"] < row["value"]
        return row["phase"] == "before"


class AddCalm(Change):
    def applies(self, settings):
        return not incidents(settings) or only_incident(settings) is not None

    def before(self, settings):
        return {f"{table}.start": "60s" for table in incidents(settings)} | settings

    def after(self, settings, run):
        return settings | {"duration": seconds(8 * run.duration)}


class SampleLess(Change):
    def applies(self, _settings):
        return True

    def before(self, settings):
        return settings | {"sample": SAMPLE}

    def after(self, settings, run):
        return settings | {"sample": "off", "duration": seconds(run.duration), "trials": 6}


class Reorder(Change):
    def applies(self, _settings):
        return True

    def after(self, settings, _run):
        return dict(reversed(settings.items()))


class SkipLess(Change):
    """Compares fast-forwarded trials, which take a long incident, with full ones."""

    OPERATIONS = 4e6

    def before(self, settings):
        # A fixed number of trials keeps edgelag from switching to full ones.
        return settings | {"trials": 4}

    def after(self, settings, run):
        if not run.is_shortened:
            raise RunError("not fast-forwarded")
        return settings | {"sample": "off", "duration": seconds(run.duration), "trials": 2}


CHANGES = [SwapEnds(), Shift(), LengthenFault(), AddCalm(), SampleLess(), Reorder()]


def draw(seed, number):
    """Returns a cheap scenario with one incident, and the change to make to it."""
    rng = random.Random(f"equivalent {seed} {number}")
    # A full run of a long incident costs as much as a dozen other checks.
    change = SkipLess() if number % 25 == 24 else CHANGES[number % len(CHANGES)]

    draft = Draft(rng, rng.choice([2_000, 10_000]), [60], write_ratios=(0.001, 0.02, 0.2))
    del draft.settings["duration"]
    draft.store()
    for feature in rng.sample(FEATURES, 2):
        feature(draft)
    # A cache refreshes the keys that it has been asked for, which would take this client years.
    if not any(key.endswith("refresh_every") for key in draft.settings):
        draft.add({"at": "GRU", "reads": "2/h"}, "client.branch.")

    length = seconds(rng.choice([5, 20, 90]))
    if isinstance(change, SkipLess):
        long_incident(draft, seconds(change.OPERATIONS / (draft.reads + draft.writes)))
    elif isinstance(change, SwapEnds):
        draft.add({"what": link_fault(draft), "for": length}, "fault.trouble.")
    elif isinstance(change, Shift | AddCalm) and draft.maybe(0.2):
        draft.add({"what": any_fault(draft), "start": "60s"}, "fault.trouble.")
    elif isinstance(change, AddCalm) and draft.maybe(0.2):
        cache(draft)
        draft.add({"start": "cold"})
    elif isinstance(change, LengthenFault) or draft.maybe(0.8):
        draft.add({"what": any_fault(draft), "for": length}, "fault.trouble.")
    else:
        draft.add({"factor": 3, "for": length}, "peak.sale.")
    return draft.settings, change


def long_incident(draft, length):
    # Keys can't be sampled with a multi-get.
    steps = [{"read": "kv", "keys": 3}]
    draft.add({"at": draft.cities[0], "arrivals.poisson": "2/s", "steps": steps}, "client.batch.")

    at = {"at": draft.pick(draft.replicas)}
    if draft.maybe(0.5):
        what = draft.pick([{"replica-down": at}, {"site-slow": at | {"added": "300ms"}}])
        draft.add({"what": what, "for": length}, "fault.trouble.")
    else:
        draft.add({"factor": 1.3, "for": length}, "peak.sale.")


def link_fault(draft):
    source = draft.pick(draft.replicas)
    branch = ["GRU"] if "client.branch.at" in draft.settings else []
    others = [place for place in [*branch, *draft.cities, *draft.replicas] if place != source]
    ends = {"from": source, "to": draft.pick(others)}
    return draft.pick([{"link-down": ends}, {"link-slow": ends | {"added": "2s"}}])


def any_fault(draft):
    at = {"at": draft.pick(draft.replicas)}
    slow = {"site-slow": at | {"added": "300ms"}}
    return draft.pick([{"replica-down": at}, {"partition": at}, slow, link_fault(draft)])


def slow_catch_up(draft):
    if draft.replicas == STORES and draft.policy in ("primary", "multi", "consensus"):
        draft.kv({"catch_up.rate": rate(draft.writes * draft.pick([0.3, 3]))})


def servers(draft):
    service = 4 * draft.pick([0.3, 0.6]) / (draft.reads + draft.writes)
    draft.kv({"concurrency": 4, "service.exponential.mean": seconds(service)})


def retries(draft):
    draft.users({"timeout": "2s", "retries": {"retries": 2, "backoff": "200ms"}})


def sessions(draft):
    draft.users({"sessions.users": 50})


def billed_refresh(draft):
    if not any(".cache." in key for key in draft.settings):
        draft.kv({"keys.count": 300, "cache.edge.refresh_every": draft.pick(["20s", "5min"])})
    draft.kv({"price.origin_requests.each_million": 100})


def cache(draft):
    if not any(".cache." in key for key in draft.settings):
        draft.cache()


def periodic_flow(draft):
    steps = [{"write": "kv"}, {"read": "kv", "at": draft.cities[0], "after": "1s"}]
    draft.add({"at": draft.cities[1], "arrivals.every": "10s", "steps": steps}, "client.editors.")


FEATURES = [cache, cache, slow_catch_up, servers, retries, sessions, billed_refresh, periodic_flow]


def number(value, default):
    """JSON has no infinity, so edgelag writes it as a string."""
    return default if value is None else float(value)


def differences(change, first, second, has_set_end):
    """Describes each metric that differs, keyed by (name, whether the change raised it)."""
    found = {}
    for name in first.rows.keys() & second.rows.keys():
        pair = [
            run.rows[name] | {"value": number(run.rows[name]["value"], math.inf)}
            for run in (first, second)
        ]
        if not change.keeps(*pair) or (pair[0]["phase"] == "during" and not has_set_end):
            continue

        low, high = sorted(pair, key=lambda row: row["value"])
        if number(low["ci_hi"], math.inf) >= number(high["ci_lo"], 0):
            continue

        allowed = max(TOLERANCE * low["value"], FLOORS.get(low["unit"], 0))
        if high["value"] - low["value"] > allowed:
            text = f"{name} {pair[0]['value']:.4g} -> {pair[1]['value']:.4g}"
            found[name, high is pair[1]] = text
    return found


def compare(edgelag, settings, change):
    """Returns the outcome and its details."""

    def attempt(seed):
        original = change.before(settings)
        first = run(edgelag, original, seed)
        second = run(edgelag, change.after(original, first), seed)
        # After a cold start or a permanent fault, the end of `during` is an estimate, too.
        return differences(change, first, second, any(key.endswith(".for") for key in original))

    try:
        first = attempt(1)
        repeated = [text for key, text in attempt(2).items() if key in first] if first else []
    except RunError as error:
        return ("PANIC" if "panicked" in str(error) else "rejected"), str(error)
    return ("DIFFERS", "; ".join(sorted(repeated)[:4])) if repeated else ("agrees", "")


def checks(arguments):
    """Yields a label, a scenario, and a change for each check to run."""
    for path in arguments.scenario:
        settings = dotted(tomllib.loads(path.read_text()))
        for change in CHANGES:
            if change.applies(settings):
                yield path.stem, settings, change

    if not arguments.scenario:
        for index in arguments.only or range(arguments.count):
            yield f"--seed {arguments.seed} --show {index}", *draw(arguments.seed, index)


def main():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--edgelag", type=os.path.abspath, default=TARGET / "release/edgelag")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=60)
    parser.add_argument("--only", type=int, nargs="+", metavar="NUMBER", help="run just these")
    parser.add_argument("--scenario", type=Path, nargs="+", default=[], help="check these files")
    parser.add_argument("--show", type=int, metavar="NUMBER", help="print one scenario")
    arguments = parser.parse_args()
    if arguments.show is not None:
        settings, change = draw(arguments.seed, arguments.show)
        print(f"# {type(change).__name__}\n{render_settings(change.before(settings))}")
        return

    todo = list(checks(arguments))
    counts = Counter()
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        results = pool.map(lambda check: compare(arguments.edgelag, *check[1:]), todo)
        for (label, _, change), (outcome, details) in zip(todo, results, strict=True):
            counts[outcome] += 1
            if details:
                print(f"{outcome}: {label}: {type(change).__name__}: {details}", flush=True)

    print(", ".join(f"{outcome}: {count}" for outcome, count in counts.items()))
    if counts["DIFFERS"] or counts["PANIC"] or counts["agrees"] < len(todo) / 2:
        sys.exit("Not reached: equivalent scenarios agree")


if __name__ == "__main__":
    main()
