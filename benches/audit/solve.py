#!/usr/bin/env python3
"""Checks `--minimize` and `--maximize` searches against analytical solutions.

    cargo build --release
    benches/audit/solve.py --seed 1 --count 20
    benches/audit/solve.py --seed 1 --show ttl:7

Each question works backward: it picks a setting's optimal value, derives the matching threshold,
and starts the search up to 20x too high or too low. The audit fails if a solution errs on the
unsafe side by over 2%. Solutions that are over 5% too conservative are only counted.

Uses only the standard library. Doesn't run on Windows, which has no os.wait4.
"""

import argparse
import json
import math
import os
import random
import shlex
import statistics
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from statistics import NormalDist

from audit import TARGET, run
from formulas import mean_survival, mmc_p99
from questions import DAY, NO_DELAY, Queue, Traffic, cached, log_uniform, percent, rate, time

MAX_UNSAFE, MAX_CAUTIOUS = 0.02, 0.05
OUTCOMES = ("right", "unsafe", "cautious", "unsolved")


@dataclass
class Question:
    scenario: str
    threshold: str
    # Command-line arguments for the search, such as ("--maximize", "ttl").
    objective: tuple
    truth: float

    def options(self):
        return ["--require", self.threshold, *self.objective]


def guess(rng, truth):
    return truth * log_uniform(rng, 1 / 20, 20)


def ttl(rng):
    """Generates a search for the longest TTL that meets a stale-read threshold."""
    traffic, truth = Traffic(rng), log_uniform(rng, 1, DAY)
    limit = traffic.stale_rate(truth)
    if not 0.001 < limit < 0.5:
        return None

    scenario = traffic.scenario(cached(guess(rng, truth)))
    return Question(scenario, f"stale_rate < {percent(limit)}", ("--maximize", "ttl"), truth)


def servers(rng):
    """Generates a search for the fewest M/M/c servers that meet a p99 threshold.

    Returns None unless removing one server clearly violates the threshold.
    """
    queue = Queue(rng)
    utilization, truth = rng.uniform(0.5, 0.9), queue.servers
    load = queue.rate_at(utilization)
    passing_p99 = mmc_p99(truth, queue.service, load)
    is_stable = load * queue.service < truth - 1
    failing_p99 = mmc_p99(truth - 1, queue.service, load) if is_stable else 4 * passing_p99
    if failing_p99 < 1.05 * passing_p99:
        return None

    start = max(1, round(guess(rng, truth)))
    scenario = queue.question_at(utilization).scenario
    scenario = scenario.replace(f"concurrency = {truth}", f"concurrency = {start}")
    threshold = f"read.p99 < {time(math.sqrt(passing_p99 * failing_p99))}"
    return Question(scenario, threshold, ("--minimize", "concurrency"), truth)


def traffic(rng):
    """Generates a search for the highest M/M/c load, with a p99 limit well above the idle p99."""
    queue = Queue(rng)
    utilization, start = rng.uniform(0.5, 0.9), log_uniform(rng, 0.05, 2)
    limit = queue.p99_at(utilization)
    if limit < 1.2 * queue.p99_at(0.01):
        return None

    truth = queue.rate_at(utilization) / queue.rate_at(start)
    scenario = queue.question_at(utilization).scenario
    scenario = scenario.replace(rate(queue.rate_at(utilization)), rate(queue.rate_at(start)))
    return Question(scenario, f"read.p99 < {time(limit)}", ("--maximize", "traffic"), truth)


def keep(rng):
    """Generates a search for the shortest time to retain old assets.

    A visit fails if its cached page was replaced more than `keep` ago.
    """
    page_ttl = log_uniform(rng, 10, DAY)
    visits, deploys = log_uniform(rng, 0.1, 1e4), log_uniform(rng, 1 / DAY, 50 / DAY)
    truth = page_ttl * rng.uniform(0.3, 0.9)
    exposed = page_ttl - truth
    limit = visits * (exposed - mean_survival(deploys, exposed)) / (1 + visits * page_ttl)
    if limit < 1e-4:
        return None

    scenario = f"""{NO_DELAY}

[namespace.pages]
keys = 1
{cached(page_ttl)}

[namespace.assets]
keys = 1
replicas = ["IAD"]

[client.deploy]
at = "IAD"
arrivals.poisson = "{rate(deploys)}"
steps = [{{ write = "assets" }}, {{ write = "pages" }}]

[client.visitors]
at = "FRA"
arrivals.poisson = "{rate(visits)}"
steps = [{{ read = "pages" }}, {{ read = "assets", keep = "{time(guess(rng, truth))}" }}]
"""
    return Question(scenario, f"flow_failures < {percent(limit)}", ("--minimize", "keep"), truth)


def wait(rng):
    """Generates a search for the shortest read-your-writes wait under lognormal replica lag."""
    median, sigma = log_uniform(rng, 0.005, 0.5), rng.choice([0.5, 1, 1.5])
    limit = log_uniform(rng, 0.001, 0.1)
    truth = median * math.exp(sigma * NormalDist().inv_cdf(1 - limit))
    scenario = f"""{NO_DELAY}

[namespace.kv]
keys = 1_000_000
replicas = ["IAD", "FRA"]

[namespace.kv.replication.primary-backup]
fan_out = "per-key"
read_from = "random-backup"
lag.lognormal = {{ median = "{time(median)}", sigma = {sigma} }}

[client.editors]
at = "IAD"
arrivals.poisson = "{rate(log_uniform(rng, 0.1, 100))}"
steps = [{{ write = "kv" }}, {{ read = "kv", after = "{time(guess(rng, truth))}" }}]
"""
    return Question(scenario, f"flow_failures < {percent(limit)}", ("--minimize", "after"), truth)


FAMILIES = {family.__name__: family for family in (ttl, servers, traffic, keep, wait)}


def draw(family, seed, number):
    rng = random.Random(f"{family} {seed} {number}")
    while (question := FAMILIES[family](rng)) is None:
        pass
    question.scenario = f"seed = {rng.randrange(1_000_000)}\n{question.scenario}"
    return question


@dataclass
class Result:
    family: str
    outcome: str
    cpu_seconds: float
    details: str


def evaluate(edgelag, seed, family, number):
    question = draw(family, seed, number)
    code, output, cpu_seconds = run(edgelag, question)
    name = f"--seed {seed} --show {family}:{number}"
    if code != 0:
        reason = json.loads(output)["summary"] if code in (1, 3) else output.strip()[:200]
        return Result(family, "unsolved", cpu_seconds, f"{name}: {reason}")

    value = json.loads(output)["solved"][0]["value"]
    error = value / question.truth - 1
    safety_margin = error if question.objective[0] == "--minimize" else -error
    outcome = "right"
    if safety_margin < -MAX_UNSAFE:
        outcome = "unsafe"
    elif safety_margin > MAX_CAUTIOUS:
        outcome = "cautious"
    details = f"{name}: true {question.truth:.4g}, found {value:.4g} ({error:+.1%})"
    return Result(family, outcome, cpu_seconds, details)


def print_table(results):
    print(f"{'':9}" + "".join(f"{column:>12}" for column in (*OUTCOMES, "median CPU", "max CPU")))
    for family in [*dict.fromkeys(result.family for result in results), "all"]:
        rows = [result for result in results if family in (result.family, "all")]
        seconds = [row.cpu_seconds for row in rows]
        cells = [sum(row.outcome == outcome for row in rows) for outcome in OUTCOMES]
        cells += [f"{statistics.median(seconds):.1f} s", f"{max(seconds):.1f} s"]
        print(f"{family:9}" + "".join(f"{cell:>12}" for cell in cells))


def parse_arguments():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--edgelag", type=os.path.abspath, default=TARGET / "release/edgelag")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=4, help="questions per family")
    parser.add_argument("--only", nargs="+", choices=FAMILIES, default=list(FAMILIES))
    parser.add_argument("--show", metavar="FAMILY:NUMBER", help="print one question")
    return parser.parse_args()


def main():
    arguments = parse_arguments()
    if arguments.show:
        family, number = arguments.show.split(":")
        question = draw(family, arguments.seed, int(number))
        print(f"# Options: {shlex.join(question.options())}\n# Truth: {question.truth}")
        print(question.scenario)
        return

    tasks = [(family, number) for number in range(arguments.count) for family in arguments.only]
    results = []
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        for result in pool.map(
            lambda task: evaluate(arguments.edgelag, arguments.seed, *task), tasks
        ):
            results.append(result)
            if result.outcome != "right":
                print(f"{result.outcome}: {result.details}", flush=True)

    print_table(results)
    if any(result.outcome == "unsafe" for result in results):
        sys.exit(f"Not reached: no value on the unsafe side by more than {MAX_UNSAFE:.0%}")


if __name__ == "__main__":
    main()
