"""Pairs of an isolated write and a read in numpy (PBS, N = 3, R = W = 1), for benches/peers.py.

    pbs.py exponential|lnkd-ssd PAIRS

Prints the share of reads that are fresh immediately after the commit.
"""

import sys

import numpy

REPLICAS = 3
# Pairs that are drawn at once; with them, the arrays fit into the processor's cache.
BLOCK = 20_000
# Milliseconds after the commit for which the share of fresh reads is counted.
DELAYS = (0, 1, 2, 5, 10, 20)

rng = numpy.random.default_rng(1)


def exponential(mean):
    return rng.exponential(mean, (REPLICAS, BLOCK))


def lnkd_ssd(_):
    unit = rng.standard_exponential((REPLICAS, BLOCK))
    is_pareto = rng.random((REPLICAS, BLOCK)) < 0.9122
    return numpy.where(is_pareto, 0.235 * numpy.exp(unit / 10), 0.60241 * unit)


def fresh_within(draw, pairs):
    """The number of reads that are fresh after each delay."""
    fresh = numpy.zeros(len(DELAYS), int)
    columns = numpy.arange(BLOCK)
    for _ in range(pairs // BLOCK):
        write = draw(10)
        acknowledgment = draw(1)
        request = draw(1)
        response = draw(1)

        committed = (write + acknowledgment).min(axis=0)
        first = (request + response).argmin(axis=0)
        needed = write[first, columns] - request[first, columns] - committed
        fresh += [numpy.count_nonzero(needed <= delay) for delay in DELAYS]
    return fresh


match sys.argv[1:]:
    case [delays, pairs]:
        draw = exponential if delays == "exponential" else lnkd_ssd
        print(fresh_within(draw, int(pairs))[0] / int(pairs))
