"""Analytical ground truth for the audits. Times are in seconds, and rates are per second."""

import math


def mean_survival(hazard, time):
    """Returns E[min(time, X)], where X is exponentially distributed with rate `hazard`."""
    return -math.expm1(-hazard * time) / hazard


def quantile(tail, probability):
    """Solves tail(t) = 1 - `probability` by bisection. `tail` must be decreasing."""
    low, high = 1e-9, 1e9
    for _ in range(80):
        middle = math.sqrt(low * high)
        low, high = (middle, high) if tail(middle) > 1 - probability else (low, middle)
    return high


def stale_rate(reads, writes, ttl, loss=1.0):
    """Computes the stale-read rate for one key in one cache.

    Applies the renewal-reward theorem, with one cycle per cache fill. Every write sends a purge,
    which is dropped with probability `loss`.
    """
    lifetime = ttl if loss == 1 else mean_survival(writes * (1 - loss), ttl)
    return reads * (lifetime - mean_survival(writes, ttl)) / (1 + reads * lifetime)


def mmc_p99(servers, service, rate):
    """Computes the p99 response time of an M/M/c queue using the Erlang C formula."""
    offered = rate * service
    blocking = 1.0
    for count in range(1, servers + 1):
        blocking = offered * blocking / (count + offered * blocking)
    waiting = blocking / (1 - offered / servers * (1 - blocking))

    # Service and waiting times are exponential with rates a and b. The epsilon keeps b - a nonzero.
    a, b = 1 / service, (servers - offered + 1e-7) / service

    def tail(time):
        with_wait = (b * math.exp(-a * time) - a * math.exp(-b * time)) / (b - a)
        return (1 - waiting) * math.exp(-a * time) + waiting * with_wait

    return quantile(tail, 0.99)
