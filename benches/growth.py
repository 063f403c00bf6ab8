#!/usr/bin/env python3
"""Measures how time and memory grow along each axis of a scenario.

    cargo build --release
    python3 benches/growth.py              all axes, in about three minutes and with 4 GB
    python3 benches/growth.py keys rate    only these

Each axis is doubled twice. An exponent of 1 means growth in proportion, and 0 no growth. The exit code is 1 if an
exponent exceeds its limit. RUNS=3 takes the least of three runs, for a machine that does other work.

Needs only the standard library, and os.wait4, which Windows lacks.
"""

import math
import os
import sys
import tempfile
from pathlib import Path

from commands import EDGELAG, usage_of

RUNS = int(os.environ.get("RUNS", "1"))
# The largest size of an axis, relative to the smallest.
FACTOR = 4
# The limits of exponents. Neither is exact: timings vary, and tables grow in steps.
LINEAR = 1.15
CONSTANT = 0.15
# How much longer a sampled run may take with ten times the rate or the keys.
SAMPLED_RATIO = 2


def store(
    name="kv", cities=10, keys=10_000, rate=10_000, writes=0.01, ttl="1s", users=None, kind="write"
):
    """A namespace with its clients. `rate` and `users` are totals over all cities."""
    sessions = f"sessions.users = {users // cities}" if users else ""
    return f"""
[namespace.{name}]
keys = {{ count = {keys}, popularity.zipf = 0.99 }}
replicas = ["IAD", "FRA", "SIN"]
replication.quorum = {{ r = 1, w = 2 }}
cache.edge.ttl = "{ttl}"

[client.{name}]
at = "edges"
namespace = "{name}"
arrivals.poisson = "{rate / cities:.4f}/s"
mix = {{ read = {1 - writes}, {kind} = {writes} }}
{sessions}
"""


def head(cities=10, horizon=20, trials=1, sample='sample = "off"'):
    return f"""
trials = {trials}
horizon = "{horizon}s"
{sample}
locations.edges.top = {cities}
network.rtt.geo.profile = "backbone"
"""


def cases(count):
    sweep = (
        f'[sweep]\n"namespace.kv.cache.edge.ttl" = {{ from = "1s", to = "4s", steps = {count} }}\n'
    )
    return (
        head(cities=2, horizon=10, trials=2)
        + f"limits.cases = {count}\n"
        + store(cities=2, rate=10)
        + sweep
    )


def namespaces(count):
    stores = (store(f"kv{number}", cities=2, keys=100, rate=10) for number in range(count))
    return head(cities=2, horizon=10, trials=2) + "".join(stores)


def planet(rate, keys):
    """A day of a large service, which is sampled."""
    traffic = store(cities=300, keys=keys, rate=rate, writes=0.0001, ttl="60s")
    return head(cities=300, horizon=86_400, trials=5, sample="") + traffic


# The smallest size, the scenario of a size, and the limit for memory. Cities and users bring their traffic with them.
AXES = {
    "cases": (2_500, cases, LINEAR),
    "namespaces": (2_500, namespaces, LINEAR),
    "cities": (75, lambda n: head(cities=n, trials=2) + store(cities=n, rate=500 * n), LINEAR),
    "keys": (25_000_000, lambda n: head() + store(keys=n, rate=100_000), LINEAR),
    "users": (
        5_000,
        lambda n: head() + store(keys=100, rate=5 * n, writes=0.05, ttl="5s", users=n),
        LINEAR,
    ),
    "horizon": (500, lambda n: head(horizon=n) + store(kind="update"), CONSTANT),
    # Without updates, writes run before reads. That is faster, but holds them all, up to a limit.
    "horizon-by-location": (500, lambda n: head(horizon=n) + store(), LINEAR),
    "rate": (200_000, lambda n: head() + store(rate=n), LINEAR),
}


def measure(scenario):
    """The CPU seconds and the peak memory in MB of a run."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "growth.toml"
        path.write_text(scenario)
        runs = [usage_of(EDGELAG, ["run", path]) for _ in range(RUNS)]
    return min(run.seconds for run in runs), min(run.megabytes for run in runs)


def judged(value, limit):
    return f"{value:.2f}" + (f" EXCEEDS {limit}" if value > limit else "")


def print_axis(name):
    """Returns whether the axis is within its limits."""
    size, scenario, memory_limit = AXES[name]
    seconds, megabytes = zip(measure(scenario(size)), measure(scenario(FACTOR * size)))
    of_time, of_memory = (math.log(large / small, FACTOR) for small, large in (seconds, megabytes))

    print(
        f"| {name} | {size:,} to {FACTOR * size:,} | {seconds[0]:.1f} to {seconds[1]:.1f} | {judged(of_time, LINEAR)} "
        f"| {megabytes[0]:.0f} to {megabytes[1]:.0f} | {judged(of_memory, memory_limit)} |",
        flush=True,
    )
    return of_time <= LINEAR and of_memory <= memory_limit


def print_planet():
    """Returns whether the times are within their limit. A namespace cannot have ten times as many keys."""
    usual, megabytes = measure(planet(10**6, 10**8))
    faster, _ = measure(planet(10**7, 10**8))
    fewer_keys, _ = measure(planet(10**6, 10**7))
    of_rate, of_keys = faster / usual, usual / fewer_keys

    print(f"\nplanet, sampled: {usual:.1f} CPU s, {megabytes:.0f} MB")
    print(f"with ten times the rate: {judged(of_rate, SAMPLED_RATIO)} times as long")
    print(f"beside a tenth of the keys: {judged(of_keys, SAMPLED_RATIO)} times as long")
    return max(of_rate, of_keys) <= SAMPLED_RATIO


def main():
    known = [*AXES, "planet"]
    names = sys.argv[1:] or known
    if not set(names) <= set(known):
        raise SystemExit(f"{__doc__}\nThe axes: {', '.join(known)}")

    print("| axis | size | CPU s | exponent | MB | exponent |")
    print("|---|---|---|---|---|---|")
    are_within = [print_axis(name) for name in AXES if name in names]
    if "planet" in names:
        are_within.append(print_planet())
    sys.exit(0 if all(are_within) else 1)


if __name__ == "__main__":
    main()
