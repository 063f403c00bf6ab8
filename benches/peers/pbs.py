"""Simulates probabilistically bounded staleness with numpy, as a baseline for benches/peers.py.

    pbs.py exponential|lnkd-ssd PAIRS

Draws isolated write-read pairs with N = 3 and R = W = 1, and prints the fraction of reads that are
fresh immediately after the commit.
"""

import sys

import numpy

REPLICAS = 3
# Write-read pairs per batch, sized so the arrays fit in the CPU cache.
BLOCK = 20_000
# Times at which to count fresh reads, in milliseconds after the commit.
DELAYS = (0, 1, 2, 5, 10, 20)

rng = numpy.random.default_rng(1)


def exponential(mean):
    return rng.exponential(mean, (REPLICAS, BLOCK))


def lnkd_ssd(_):
    unit = rng.standard_exponential((REPLICAS, BLOCK))
    is_pareto = rng.random((REPLICAS, BLOCK)) < 0.9122
    return numpy.where(is_pareto, 0.235 * numpy.exp(unit / 10), 0.60241 * unit)


def fresh_within(draw, pairs):
    """Simulates `pairs` write-read pairs and counts the fresh reads at each delay in DELAYS."""
    fresh = numpy.zeros(len(DELAYS), int)
    columns = numpy.arange(BLOCK)
    for _ in range(pairs // BLOCK):
        write = draw(10)
        acknowledgment = draw(1)
        request = draw(1)
        response = draw(1)

        commit_time = (write + acknowledgment).min(axis=0)
        first = (request + response).argmin(axis=0)
        min_delay = write[first, columns] - request[first, columns] - commit_time
        fresh += [numpy.count_nonzero(min_delay <= delay) for delay in DELAYS]
    return fresh


match sys.argv[1:]:
    case [delays, pairs]:
        draw = exponential if delays == "exponential" else lnkd_ssd
        print(fresh_within(draw, int(pairs))[0] / int(pairs))
