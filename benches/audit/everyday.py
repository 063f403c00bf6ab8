#!/usr/bin/env python3
"""Checks that everyday capacity questions get the right verdict at production rates.

    cargo build --release
    benches/audit/everyday.py --seed 1 --count 100
    benches/audit/everyday.py --seed 1 --count 30 --features 2
    benches/audit/everyday.py --seed 1 --show 7

Each question combines a system, an everyday feature of its clients, and an incident. Rates, loads,
and incident lengths are random. Two thirds of the questions have limits that they meet by a wide
margin. The rest have one that a closed form says they miss. The audit fails on a wrong verdict.

Uses only the standard library. Doesn't run on Windows, which has no os.wait4.
"""

import argparse
import json
import math
import os
import random
import resource
import statistics
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from audit import TARGET, run
from questions import log_uniform

OUTCOMES = ("right", "wrong", "inconclusive", "refused")
SHARES = {"us-east-1": 0.5, "us-west-2": 0.2, "eu-west-1": 0.3}
SERVICE, CONCURRENCY, WRITE_FRACTION = 0.002, 8, 0.05


@dataclass
class System:
    settings: str
    # The least and the most that the busiest replica serves, as a fraction of all reads, with or
    # without us-west-2. None for a hosted store, which has no machines.
    read_share: tuple | None
    is_sharded: bool = True
    has_primary: bool = False


SYSTEMS = {
    "quorum": System('replication = "quorum"', (2 / 3, 1)),
    "cassandra": System('system = "cassandra-local-quorum"', (1 / 3, 0.5)),
    "postgres": System('system = "postgres-async"', (0.5, 1), is_sharded=False, has_primary=True),
    "primary": System('replication = "primary-backup"', (0.5, 1), has_primary=True),
    "raft": System('replication = "consensus"', (1, 1)),
    "multi-primary": System('replication = "multi-primary"', (0.5, 0.7)),
    "dynamodb": System('system = "dynamodb-mrec"', None),
    "cosmos": System('system = "cosmos-session"', None),
}
FEATURES = (
    "plain",
    "updates",
    "sessions",
    "flow",
    "multi-get",
    "hedge",
    "retries",
    "retry-budget",
    "pin",
    "closed-loop",
    "absent-keys",
    "purged-cache",
)
# Each of these sets the same key as another, or the client's traffic.
EXCLUSIVE = ({"retries", "retry-budget"}, {"updates", "multi-get", "closed-loop"})


@dataclass
class Question:
    name: str
    scenario: str
    must_pass: bool

    def options(self):
        return []


def client_tables(features, reads, writes):
    """Returns the `app` client's traffic and features, and any other clients."""
    traffic, others = f'reads = "{reads}/s"\nwrites = "{writes}/s"\n', ""
    if "updates" in features:
        traffic = f'reads = "{reads - writes}/s"\nupdates = "{writes}/s"\n'
    if "multi-get" in features:
        traffic = f'arrivals.poisson = "{reads / 10}/s"\nsteps = [{{ read = "kv", keys = 10 }}]\n'
        others += f'[client.writer]\nat = "us-east-1"\nwrites = "{writes}/s"\n'
    if "closed-loop" in features:
        traffic = f'arrivals.closed = {{ clients = {reads + writes}, think = "1s" }}\n'
        traffic += f"mix = {{ read = {1 - WRITE_FRACTION}, write = {WRITE_FRACTION} }}\n"

    if features & {"sessions", "pin"}:
        traffic += f"sessions.users = {5 * reads}\n"
    if "pin" in features:
        traffic += 'primary_after_write = "2s"\n'
    if "hedge" in features:
        traffic += "hedge.after.quantile = 0.99\n"
    if features & {"retries", "retry-budget"}:
        budget = ', budget = "10%"' if "retry-budget" in features else ""
        traffic += f'retries = {{ retries = 2, backoff = "100ms"{budget} }}\n'
    if "flow" in features:
        others += '[client.checkout]\nat = "eu-west-1"\narrivals.poisson = "20/s"\n'
        others += 'steps = [{ write = "kv" }, { read = "kv", after = "1s" }]\n'
    return traffic + others


def is_possible(system, features, incident):
    return (
        all(len(features & group) < 2 for group in EXCLUSIVE)
        and (system.has_primary or "pin" not in features)
        and not ("closed-loop" in features and incident == "peak")
        # A flow has its own session.
        and not ("multi-get" in features and features & {"sessions", "pin"})
    )


def draw(seed, number, feature_count):
    rng = random.Random(f"everyday {seed} {number}")
    while True:
        name, system = rng.choice(list(SYSTEMS.items()))
        features = set(rng.sample(FEATURES, feature_count))
        incident = rng.choice(["calm", "peak", "peak", "region-loss", "region-loss"])
        if is_possible(system, features, incident):
            break

    total = round(log_uniform(rng, 5_000, 200_000))
    writes = round(WRITE_FRACTION * total)
    reads = total - writes
    factor = round(rng.uniform(1.2, 2), 2) if incident == "peak" else 1
    length = f'for = "{round(log_uniform(rng, 2, 60))}min"\n'
    incidents = {
        "calm": "",
        "peak": f"[peak.sale]\nfactor = {factor}\n{length}",
        "region-loss": '[fault.region]\nwhat.site-down = { at = "us-west-2", '
        f'clients = "next-nearest" }}\n{length}',
    }

    store = system.settings + "\n"
    if "absent-keys" in features:
        store += "keys.existing = 0.9\n"
    if "purged-cache" in features:
        store += 'cache.edge = { ttl = "60s", purge = {} }\n'

    limits = ["read.p99 < 900ms"]
    missed = f"throughput > {round(1.25 * total)}/s"
    if system.read_share:
        least, most = (SERVICE * factor * (share * reads + writes) for share in system.read_share)
        workers = math.ceil(most / rng.uniform(0.4, 0.8) / CONCURRENCY) * CONCURRENCY
        machines = workers // CONCURRENCY if system.is_sharded else 1
        store += f"machines = {machines}\n" * system.is_sharded
        store += f'concurrency = {workers // machines}\nservice.exponential.mean = "2ms"\n'
        limits.append("utilization < 95%")
        # Caches absorb reads, and closed loops wait for them.
        if not features & {"purged-cache", "closed-loop"}:
            missed = f"utilization < {80 * least / workers:.1f}%"

    must_pass = number % 3 != 2
    scenario = f"""seed = {rng.randrange(1_000_000)}
require = {json.dumps(limits if must_pass else [limits[0], missed])}

[namespace.kv]
keys.count = 10_000_000
keys.popularity.zipf = 0.6
replicas = {json.dumps(list(SHARES))}
{store}
[client.app]
at = {{ {", ".join(f"{region} = {share}" for region, share in SHARES.items())} }}
timeout = "2s"
{client_tables(features, reads, writes)}
{incidents[incident]}"""
    label = f"{name}, {' and '.join(sorted(features))}, {incident}, {total:,}/s"
    return Question(label, scenario, must_pass)


@dataclass
class Result:
    outcome: str
    cpu_seconds: float
    details: str


def evaluate(edgelag, question):
    code, output, cpu_seconds = run(edgelag, question)
    if code not in (0, 1, 3):
        return Result("refused", cpu_seconds, " ".join(output.split())[:200])

    details = " ".join(json.loads(output)["summary"])[:200]
    if code == 3:
        return Result("inconclusive", cpu_seconds, details)
    return Result("right" if question.must_pass == (code == 0) else "wrong", cpu_seconds, details)


def parse_arguments():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--edgelag", type=os.path.abspath, default=TARGET / "release/edgelag")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=30)
    parser.add_argument("--features", type=int, default=1, help="features per question")
    parser.add_argument("--show", type=int, metavar="NUMBER", help="print one question")
    return parser.parse_args()


def main():
    arguments = parse_arguments()
    if arguments.show is not None:
        print(draw(arguments.seed, arguments.show, arguments.features).scenario)
        return

    numbers = range(arguments.count)
    questions = [draw(arguments.seed, number, arguments.features) for number in numbers]
    results = []
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        evaluated = pool.map(lambda question: evaluate(arguments.edgelag, question), questions)
        for number, question, result in zip(numbers, questions, evaluated, strict=True):
            results.append(result)
            line = f"{number:3} {result.outcome:12} {result.cpu_seconds:5.1f} s  {question.name}"
            print(line if result.outcome == "right" else f"{line}: {result.details}", flush=True)

    counts = [sum(result.outcome == outcome for result in results) for outcome in OUTCOMES]
    seconds = [result.cpu_seconds for result in results]
    print(", ".join(f"{count} {outcome}" for count, outcome in zip(counts, OUTCOMES, strict=True)))
    print(f"median CPU {statistics.median(seconds):.1f} s, max CPU {max(seconds):.1f} s")
    unit = 1 if sys.platform == "darwin" else 1024
    print(
        f"max memory {resource.getrusage(resource.RUSAGE_CHILDREN).ru_maxrss * unit / 1e6:.0f} MB"
    )
    if any(result.outcome == "wrong" for result in results):
        sys.exit("Not reached: no wrong verdict")


if __name__ == "__main__":
    main()
