#!/usr/bin/env python3
"""Generates scenarios/trace-replay.csv, a small synthetic trace of one day.

    python3 tools/trace.py > scenarios/trace-replay.csv

Reads and writes of 400 documents in three cities. Traffic peaks at 20:00 local solar time and falls
to a fifth of that at 08:00. The popularity of the i-th document is proportional to 1/i. Each
document has a constant size. All data are random with a fixed seed, so the output is always the
same.
"""

import math
import random
from typing import NamedTuple

SEED = 20_261_126
ROWS = 4_500
DOCUMENTS = 400
WRITES = 0.04
DAY = 86_400_000


class City(NamedTuple):
    name: str
    longitude: float  # degrees east
    weight: int  # of its traffic


class Row(NamedTuple):
    """A line of the trace. The fields are its columns."""

    ts_ms: int
    city: str
    op: str
    document: str
    bytes: int


CITIES = [City("IAD", -77.5, 5), City("FRA", 8.5, 3), City("NRT", 140.4, 2)]


def pick(rng, weights):
    """A random index, weighted."""
    point = rng.random() * sum(weights)
    for position, weight in enumerate(weights):
        point -= weight
        if point < 0:
            return position
    return len(weights) - 1


def moment(rng, longitude):
    """A random time of day in milliseconds (UTC), by rejection sampling."""
    while True:
        time = int(rng.random() * DAY)
        hour = time / 3_600_000 + longitude / 15
        rate = 1 + 2 / 3 * math.cos(math.tau * (hour - 20) / 24)
        if rng.random() * 5 / 3 < rate:
            return time


def size(rng):
    """A log-normal number of bytes with a median of 400, by the method of Box and Muller.

    Python promises the same numbers in all its versions only for `random`.
    """
    radius = math.sqrt(-2 * math.log(1 - rng.random()))
    angle = math.tau * rng.random()
    return int(math.exp(6 + 1.2 * radius * math.cos(angle)))


def main():
    rng = random.Random(SEED)
    popularity = [1 / (rank + 1) for rank in range(DOCUMENTS)]
    sizes = [size(rng) for _ in range(DOCUMENTS)]

    rows = []
    for _ in range(ROWS):
        city = CITIES[pick(rng, [city.weight for city in CITIES])]
        time = moment(rng, city.longitude)
        document = pick(rng, popularity)
        operation = "set" if rng.random() < WRITES else "get"
        rows.append(Row(time, city.name, operation, f"doc-{document}", sizes[document]))
    rows.sort(key=lambda row: row.ts_ms)

    for row in [Row._fields, *rows]:
        print(*row, sep=",")


if __name__ == "__main__":
    main()
