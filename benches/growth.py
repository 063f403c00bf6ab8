#!/usr/bin/env python3
"""Measures how time and memory grow along each axis of a scenario.

    cargo build --release
    python3 benches/growth.py              all axes, in about three minutes and with 4 GB
    python3 benches/growth.py keys rate    only these

Each axis is doubled twice. An exponent of 1 means growth in proportion, and 0 no growth. The exit
code is 1 if an exponent exceeds its limit. RUNS=3 takes the least of three runs, for a machine that
does other work.

Needs only the standard library, and os.wait4, which Windows lacks.
"""

import math
import os
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from commands import EDGELAG, Usage, print_head, print_row, usage_of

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
    cache = f'cache.edge.ttl = "{ttl}"' if ttl else ""
    return f"""
[namespace.{name}]
keys = {{ count = {keys}, popularity.zipf = 0.99 }}
replicas = ["IAD", "FRA", "SIN"]
replication.quorum = {{ r = 1, w = 2 }}
{cache}

[client.{name}]
at = "edges"
per_location = true
namespace = "{name}"
arrivals.poisson = "{rate / cities:.4f}/s"
mix = {{ read = {1 - writes}, {kind} = {writes} }}
{sessions}
"""


def head(cities=10, duration=20, trials=1, sample='sample = "off"'):
    """The keys of a scenario that come before its tables."""
    return f"""
trials = {trials}
duration = "{duration}s"
{sample}
locations.edges.top = {cities}
network.rtt.geo.profile = "backbone"
"""


def cases(count):
    limit = f"limits.cases = {count}\n"
    sweep = f"""\
[sweep]
"namespace.kv.cache.edge.ttl" = {{ from = "1s", to = "4s", steps = {count} }}
"""
    return head(cities=2, duration=10, trials=2) + limit + store(cities=2, rate=10) + sweep


def namespaces(count):
    stores = (store(f"kv{number}", cities=2, keys=100, rate=10) for number in range(count))
    return head(cities=2, duration=10, trials=2) + "".join(stores)


def planet(rate, keys):
    """A day of a large service, which is sampled."""
    traffic = store(cities=300, keys=keys, rate=rate, writes=0.0001, ttl="60s")
    return head(cities=300, duration=86_400, trials=5, sample="") + traffic


def cities(count):
    """Cities bring their traffic with them."""
    return head(cities=count, trials=2) + store(cities=count, rate=500 * count)


def users(count):
    """Users bring their traffic with them."""
    return head() + store(keys=100, rate=5 * count, writes=0.05, ttl="5s", users=count)


def write_rate(rate):
    """Half of the operations are writes, and without caches every read meets them."""
    traffic = store(keys=100_000, rate=2 * rate, writes=0.5, ttl=None)
    # A timeout couples reads and writes, so they are simulated in time order.
    return head(duration=2) + traffic.replace("\n[client", 'timeout = "2s"\n\n[client')


class Axis(NamedTuple):
    smallest: int
    scenario: Callable[[int], str]
    memory_limit: float = LINEAR


AXES = {
    "cases": Axis(2_500, cases),
    "namespaces": Axis(2_500, namespaces),
    "cities": Axis(75, cities),
    "keys": Axis(25_000_000, lambda keys: head() + store(keys=keys, rate=100_000)),
    "users": Axis(5_000, users),
    "duration": Axis(500, lambda seconds: head(duration=seconds) + store(kind="update"), CONSTANT),
    # Without updates, writes run before reads. That is faster, but holds them all, up to a limit.
    "duration-by-location": Axis(500, lambda seconds: head(duration=seconds) + store()),
    "rate": Axis(200_000, lambda rate: head() + store(rate=rate)),
    "write-rate": Axis(25_000, write_rate),
}


def measure(scenario):
    """The least CPU time and the least peak memory of the runs of a scenario."""
    with tempfile.TemporaryDirectory() as folder:
        path = Path(folder) / "growth.toml"
        path.write_text(scenario)
        runs = [usage_of(EDGELAG, ["run", path]) for _ in range(RUNS)]
    return Usage(min(run.seconds for run in runs), min(run.megabytes for run in runs))


def with_verdict(value, limit):
    return f"{value:.2f} EXCEEDS {limit}" if value > limit else f"{value:.2f}"


def print_axis(name):
    """Returns whether the axis is within its limits."""
    axis = AXES[name]
    largest = FACTOR * axis.smallest
    small = measure(axis.scenario(axis.smallest))
    large = measure(axis.scenario(largest))

    time_exponent = math.log(large.seconds / small.seconds, FACTOR)
    memory_exponent = math.log(large.megabytes / small.megabytes, FACTOR)
    print_row(
        name,
        f"{axis.smallest:,} to {largest:,}",
        f"{small.seconds:.1f} to {large.seconds:.1f}",
        with_verdict(time_exponent, LINEAR),
        f"{small.megabytes:.0f} to {large.megabytes:.0f}",
        with_verdict(memory_exponent, axis.memory_limit),
    )
    return time_exponent <= LINEAR and memory_exponent <= axis.memory_limit


def print_planet():
    """Returns whether the times are within their limit."""
    usual = measure(planet(rate=10**6, keys=10**8))
    faster = measure(planet(rate=10**7, keys=10**8))
    # A namespace cannot have ten times as many keys.
    fewer_keys = measure(planet(rate=10**6, keys=10**7))

    rate_ratio = faster.seconds / usual.seconds
    keys_ratio = usual.seconds / fewer_keys.seconds
    print(f"\nplanet, sampled: {usual.seconds:.1f} CPU s, {usual.megabytes:.0f} MB")
    print(f"with ten times the rate: {with_verdict(rate_ratio, SAMPLED_RATIO)} times as long")
    print(f"beside a tenth of the keys: {with_verdict(keys_ratio, SAMPLED_RATIO)} times as long")
    return max(rate_ratio, keys_ratio) <= SAMPLED_RATIO


def main():
    known = [*AXES, "planet"]
    names = sys.argv[1:] or known
    if not set(names) <= set(known):
        raise SystemExit(f"{__doc__}\nThe axes: {', '.join(known)}")

    print_head("axis", "size", "CPU s", "exponent", "MB", "exponent")
    are_within = [print_axis(name) for name in AXES if name in names]
    if "planet" in names:
        are_within.append(print_planet())
    sys.exit(0 if all(are_within) else 1)


if __name__ == "__main__":
    main()
