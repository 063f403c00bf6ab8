#!/usr/bin/env python3
"""Measures how often `edgelag why` recommends the correct fix with default settings.

    cargo build --release
    benches/audit/why.py --seed 1 --count 30

Questions on staleness come from the `ttl` family, where zero network latency lets purges eliminate
all stale reads. With a single cache, write-through does the same with fewer origin requests. For
every three of those, there's one on load or cost, whose thresholds leave one kind of fix that can
pass. That fix must also pass when its settings are pasted into `edgelag run`.

The audit fails unless the correct fix ranks first for at least 90% of each kind of question. If 98%
of all answers are right, 30 questions fail by chance in 1 run of 350.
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
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from pathlib import Path

from audit import TARGET
from questions import CITIES, MONTH, NO_DELAY, draw, log_uniform

MIN_RIGHT = 0.9


@dataclass
class Problem:
    name: str
    scenario: str
    # Text that the name of the best fix must contain.
    expected_fix: str


def stale_reads(seed, number):
    scenario = draw("ttl", seed, number).scenario
    cities = tomllib.loads(scenario)["client"]["users"]["at"]
    fix = "write-through" if len(cities) == 1 else "purge on each write"
    return Problem(f"ttl:{number}", scenario, fix)


def single_store(thresholds, namespace, cities, reads):
    return f"""
        require = {json.dumps(thresholds)}
        {NO_DELAY}
        [namespace.kv]
        replicas = ["IAD"]
        replication = "single"
        {namespace}
        [client.users]
        at = {json.dumps(cities)}
        reads = "{reads}/s"
        writes = "{reads / 100}/s"
    """


def many_edges(rng):
    """Six edges each fetch every key once per TTL. Only a shared tier fetches less at that age."""
    keys, ttl = rng.randint(20, 100), rng.randint(5, 20)
    thresholds = [f"origin_requests < {2 * keys / ttl:.3g}/s", f"staleness.max < {2.2 * ttl:.3g}s"]
    namespace = f'keys = {keys}\ncache.edge.ttl = "{ttl}s"'
    return single_store(thresholds, namespace, CITIES, 120 * keys // ttl), "one upper cache"


def short_ttl(rng):
    """A key with read rate λ has a hit ratio of λT / (1 + λT), which is 50% here."""
    keys, ttl = rng.randint(20, 200), rng.randint(1, 10)
    namespace = f'keys = {keys}\ncache.edge.ttl = "{ttl}s"'
    return single_store(["hit_ratio{tier=edge} > 80%"], namespace, ["IAD"], keys / ttl), "TTL"


def busy_machines(rng):
    """The machines are 90% busy, and any cache would make reads stale."""
    machines, milliseconds = rng.randint(2, 6), rng.randint(10, 40)
    namespace = f"""keys = 100_000
        machines = {machines}
        concurrency = 4
        service.exponential.mean = "{milliseconds}ms"
    """
    reads = round(0.9 * machines * 4 * 1000 / milliseconds)
    thresholds = ["utilization < 60%", "stale_rate < 0.001%"]
    return single_store(thresholds, namespace, ["IAD"], reads), "machines"


def billed_reads(rng):
    """Workers KV bills cached reads, so only a cache in front of it lowers the bill."""
    reads = log_uniform(rng, 100, 500)
    bill = 0.5 * (reads * MONTH / 1e6 - 10)
    scenario = f"""
        require = ["cost < ${bill / 2:.0f}"]
        namespace.kv = {{ system = "workers-kv", keys = {rng.randint(100, 500)} }}
        client.users = {{ at = ["FRA", "NRT"], reads = "{reads}/s", writes = "1/min" }}
    """
    return scenario, "cache in the application"


def free_plan(rng):
    """The writes exceed the Free plan's 1,000 per day, which no cache helps."""
    scenario = f"""
        require = ["write.error_rate < 1%"]
        namespace.kv = {{ system = "workers-kv", keys = 1000, price.list = "workers-kv-free" }}
        client.users = {{ at = "FRA", reads = "9000/d", writes = "{rng.randint(2000, 9000)}/d" }}
    """
    return scenario, "the paid plan"


def load_or_cost(seed, number):
    families = [many_edges, short_ttl, busy_machines, billed_reads, free_plan]
    family = families[number % len(families)]
    return Problem(f"{family.__name__}:{number}", *family(random.Random(f"{seed} {number}")))


def find_mistake(edgelag, problem):
    """Returns what is wrong with the recommendation, or None if it's right."""
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "question.toml").write_text(problem.scenario)

        def run(command, *options):
            arguments = [edgelag, command, "question.toml", "--threads", "1", *options]
            return subprocess.run(arguments, cwd=directory, capture_output=True, text=True)

        why = run("why", "--format", "json", "--out", "why")
        if why.returncode != 0:
            return why.stderr.strip()[:200]

        fixes = json.loads(why.stdout)["fixes"]
        best = next((fix for fix in fixes if fix["is_best"]), None)
        if not best or problem.expected_fix not in best["name"]:
            return f"the best fix is {best and best['name']}, of {[fix['name'] for fix in fixes]}"

        has_thresholds = "require" in tomllib.loads(problem.scenario)
        if has_thresholds and run("run", *(f"--set={it}" for it in best["settings"])).returncode:
            return f"{best['name']} doesn't pass in a run"
    return None


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--edgelag", type=Path, default=TARGET / "release/edgelag")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=30)
    arguments = parser.parse_args()

    seed, count = arguments.seed, arguments.count
    kinds = {
        "staleness": [stale_reads(seed, number) for number in range(count)],
        "load or cost": [load_or_cost(seed, number) for number in range(math.ceil(count / 3))],
    }

    passes = True
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        for kind, problems in kinds.items():
            mistakes = list(pool.map(partial(find_mistake, arguments.edgelag.resolve()), problems))
            for problem, mistake in zip(problems, mistakes, strict=True):
                if mistake:
                    print(f"--seed {seed} {problem.name}: {mistake}")

            correct = mistakes.count(None)
            print(f"{kind}: {correct} of {len(problems)} right")
            passes &= correct >= MIN_RIGHT * len(problems)
    return 0 if passes else 1


if __name__ == "__main__":
    sys.exit(main())
