#!/usr/bin/env python3
"""Measures how CPU time and memory scale along each scenario axis, such as keys or request rate.

    cargo build --release
    python3 benches/growth.py              all axes (about three minutes and 4 GB)
    python3 benches/growth.py keys rate    selected axes

The benchmark scales each axis by 4x and reports the growth exponent: 0 is constant and 1 is linear.
It exits with code 1 if an exponent exceeds its limit. On a busy machine, set RUNS=3 to take the
best of three runs.

Uses only the standard library. Doesn't run on Windows, which has no os.wait4.
"""

import math
import os
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

from commands import EDGELAG, Usage, measure_usage, print_header, print_row

RUNS = int(os.environ.get("RUNS", "1"))
# Ratio between the largest and smallest size on each axis.
FACTOR = 4
# Growth exponent limits, with slack for timing noise and stepwise table resizing.
LINEAR = 1.15
CONSTANT = 0.15
# Maximum slowdown for a sampled run with 10x the request rate or key count.
SAMPLED_RATIO = 2


def store(
    name="kv", cities=10, keys=10_000, rate=10_000, writes=0.01, ttl="1s", users=None, kind="write"
):
    """Returns TOML for a namespace and its clients. `rate` and `users` are totals across cities."""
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


def preamble(cities=10, duration=20, trials=1, sample='sample = "off"'):
    """Returns a scenario's top-level TOML settings, which must precede any tables."""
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
    return preamble(cities=2, duration=10, trials=2) + limit + store(cities=2, rate=10) + sweep


def namespaces(count):
    stores = (store(f"kv{number}", cities=2, keys=100, rate=10) for number in range(count))
    return preamble(cities=2, duration=10, trials=2) + "".join(stores)


def planet(rate, keys):
    """Builds a sampled scenario that covers one day of a planet-scale service."""
    traffic = store(cities=300, keys=keys, rate=rate, writes=0.0001, ttl="60s")
    return preamble(cities=300, duration=86_400, trials=5, sample="") + traffic


def cities(count):
    """Builds a scenario with `count` cities and a fixed request rate per city."""
    return preamble(cities=count, trials=2) + store(cities=count, rate=500 * count)


def users(count):
    """Builds a scenario with `count` users and a fixed request rate per user."""
    return preamble() + store(keys=100, rate=5 * count, writes=0.05, ttl="5s", users=count)


def write_rate(rate):
    """Builds a scenario with 50% writes and no caches, so every read reaches the replicas."""
    traffic = store(keys=100_000, rate=2 * rate, writes=0.5, ttl=None)
    # The timeout couples reads to writes, which forces edgelag to simulate them in time order.
    return preamble(duration=2) + traffic.replace("\n[client", 'timeout = "2s"\n\n[client')


def faults(count):
    """Builds a scenario with `count` brief outages and almost no traffic."""
    replicas = [f"r{number}" for number in range(7)]
    outages_per_minute = 3
    return f"""
trials = 1
duration = "{count // (outages_per_minute * len(replicas))}min"
network.rtt.constant = "0s"
locations.own = {{ {", ".join(f"{name} = {{}}" for name in ["here", *replicas])} }}
client.users = {{ at = "here", reads = "0.1/s" }}

[namespace.kv]
keys = 1
replicas = {replicas}
replication.quorum = {{ r = 4, w = 1, coordinator = "local" }}
timeout = "1us"

[fault.down]
what.site-down.at = {replicas}
each = true
rate = "{outages_per_minute}/min"
for.exponential.mean = "1s"
"""


class Axis(NamedTuple):
    smallest: int
    scenario: Callable[[int], str]
    memory_limit: float = LINEAR


AXES = {
    "cases": Axis(2_500, cases),
    "namespaces": Axis(2_500, namespaces),
    "cities": Axis(75, cities),
    "keys": Axis(25_000_000, lambda keys: preamble() + store(keys=keys, rate=100_000)),
    "users": Axis(5_000, users),
    "duration": Axis(
        500, lambda seconds: preamble(duration=seconds) + store(kind="update"), CONSTANT
    ),
    # Without updates, edgelag runs writes before reads. This is faster, but buffers the writes in
    # memory, up to a limit.
    "duration-by-location": Axis(500, lambda seconds: preamble(duration=seconds) + store()),
    "rate": Axis(200_000, lambda rate: preamble() + store(rate=rate)),
    "write-rate": Axis(25_000, write_rate),
    "faults": Axis(16_800, faults),
}


def measure(scenario):
    """Runs a scenario RUNS times and returns the lowest CPU time and lowest peak memory."""
    with tempfile.TemporaryDirectory() as directory:
        path = Path(directory) / "growth.toml"
        path.write_text(scenario)
        runs = [measure_usage(EDGELAG, ["run", path]) for _ in range(RUNS)]
    return Usage(min(run.seconds for run in runs), min(run.megabytes for run in runs))


def with_verdict(value, limit):
    return f"{value:.2f} EXCEEDS {limit}" if value > limit else f"{value:.2f}"


def print_axis(name):
    """Benchmarks one axis and prints its row. Returns whether both exponents are within limits."""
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
    """Benchmarks sampled runs and prints the slowdowns. Returns whether both are acceptable."""
    baseline = measure(planet(rate=10**6, keys=10**8))
    higher_rate = measure(planet(rate=10**7, keys=10**8))
    # The baseline is already at the key count limit, so scale down instead of up.
    fewer_keys = measure(planet(rate=10**6, keys=10**7))

    rate_ratio = higher_rate.seconds / baseline.seconds
    keys_ratio = baseline.seconds / fewer_keys.seconds
    print(f"\nplanet, sampled: {baseline.seconds:.1f} CPU s, {baseline.megabytes:.0f} MB")
    print(f"with ten times the rate: {with_verdict(rate_ratio, SAMPLED_RATIO)} times as long")
    print(f"beside a tenth of the keys: {with_verdict(keys_ratio, SAMPLED_RATIO)} times as long")
    return max(rate_ratio, keys_ratio) <= SAMPLED_RATIO


def main():
    valid_names = [*AXES, "planet"]
    names = sys.argv[1:] or valid_names
    if not set(names) <= set(valid_names):
        raise SystemExit(f"{__doc__}\nThe axes: {', '.join(valid_names)}")

    print_header("axis", "size", "CPU s", "exponent", "MB", "exponent")
    checks = [print_axis(name) for name in AXES if name in names]
    if "planet" in names:
        checks.append(print_planet())
    sys.exit(0 if all(checks) else 1)


if __name__ == "__main__":
    main()
