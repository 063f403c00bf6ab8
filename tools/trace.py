#!/usr/bin/env python3
"""Generates scenarios/trace-replay.csv, a small synthetic one-day trace.

    python3 tools/trace.py > scenarios/trace-replay.csv

Clients in three cities read and write 400 documents. Traffic is diurnal: it peaks at 20:00 local
solar time and drops to a fifth of the peak at 08:00. Popularity follows Zipf's law (weight 1/i at
rank i), and a document's size never changes. A fixed seed makes the output reproducible.
"""

import math
import random
from typing import NamedTuple

SEED = 20_261_126
ROWS = 4_500
DOCUMENTS = 400
WRITE_FRACTION = 0.04
DAY = 86_400_000


class City(NamedTuple):
    name: str
    longitude: float  # degrees east
    weight: int  # relative traffic volume


class Row(NamedTuple):
    """A trace record. The field names double as the CSV header."""

    ts_ms: int
    city: str
    op: str
    document: str
    bytes: int


CITIES = [City("IAD", -77.5, 5), City("FRA", 8.5, 3), City("NRT", 140.4, 2)]


def weighted_index(rng, weights):
    """Picks an index with probability proportional to its weight."""
    point = rng.random() * sum(weights)
    for position, weight in enumerate(weights):
        point -= weight
        if point < 0:
            return position
    return len(weights) - 1


def sample_time(rng, longitude):
    """Draws a UTC time of day, in milliseconds, from the diurnal curve by rejection sampling."""
    while True:
        time = int(rng.random() * DAY)
        hour = time / 3_600_000 + longitude / 15
        rate = 1 + 2 / 3 * math.cos(math.tau * (hour - 20) / 24)
        if rng.random() * 5 / 3 < rate:
            return time


def sample_size(rng):
    """Draws a log-normal document size with a median of about 400 bytes.

    The Box-Muller transform is hand-rolled because only `random()` is guaranteed to be reproducible
    across Python versions.
    """
    radius = math.sqrt(-2 * math.log(1 - rng.random()))
    angle = math.tau * rng.random()
    return int(math.exp(6 + 1.2 * radius * math.cos(angle)))


def main():
    rng = random.Random(SEED)
    popularity = [1 / (rank + 1) for rank in range(DOCUMENTS)]
    sizes = [sample_size(rng) for _ in range(DOCUMENTS)]

    rows = []
    for _ in range(ROWS):
        city = CITIES[weighted_index(rng, [city.weight for city in CITIES])]
        time = sample_time(rng, city.longitude)
        document = weighted_index(rng, popularity)
        operation = "set" if rng.random() < WRITE_FRACTION else "get"
        rows.append(Row(time, city.name, operation, f"doc-{document}", sizes[document]))
    rows.sort(key=lambda row: row.ts_ms)

    for row in [Row._fields, *rows]:
        print(*row, sep=",")


if __name__ == "__main__":
    main()
