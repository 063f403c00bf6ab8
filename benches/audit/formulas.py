"""Exact answers to the audit's questions. Times are in seconds, and rates are per second."""

import math


def mean_survival(hazard, time):
    """The mean of min(time, X), where X is exponential with the rate `hazard`."""
    return -math.expm1(-hazard * time) / hazard


def quantile(tail, probability):
    """The time at which the decreasing function `tail` falls to 1 - `probability`."""
    low, high = 1e-9, 1e9
    for _ in range(80):
        middle = math.sqrt(low * high)
        low, high = (middle, high) if tail(middle) > 1 - probability else (low, middle)
    return high


def stale_rate(reads, writes, ttl, loss=1.0):
    """The stale-read rate of one key in one cache, by renewal-reward from fill to fill.

    Each write sends a purge, which is lost with the probability `loss`.
    """
    lifetime = ttl if loss == 1 else mean_survival(writes * (1 - loss), ttl)
    return reads * (lifetime - mean_survival(writes, ttl)) / (1 + reads * lifetime)


def mmc_p99(servers, service, rate):
    """The p99 of the response time of an M/M/c queue, from the Erlang C formula."""
    offered = rate * service
    blocking = 1.0
    for count in range(1, servers + 1):
        blocking = offered * blocking / (count + offered * blocking)
    waiting = blocking / (1 - offered / servers * (1 - blocking))

    # The rates of the service time and of the wait. The offset keeps them from being equal.
    a, b = 1 / service, (servers - offered + 1e-7) / service

    def tail(time):
        with_wait = (b * math.exp(-a * time) - a * math.exp(-b * time)) / (b - a)
        return (1 - waiting) * math.exp(-a * time) + waiting * with_wait

    return quantile(tail, 0.99)
