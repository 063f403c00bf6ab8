"""Samples durations from the distributions that a scenario specifies."""

import bisect
import itertools
import math

from .units import seconds, share


def sampler(spec):
    """Returns a function that takes an RNG and draws a duration in seconds.

    `spec` is either a constant, such as "5ms", or a distribution table.
    """
    if isinstance(spec, str):
        constant = seconds(spec)
        return lambda rng: constant
    [(kind, options)] = spec.items()
    return KINDS[kind](options)


def uniform(options):
    low, high = seconds(options["min"]), seconds(options["max"])
    return lambda rng: rng.uniform(low, high)


def exponential(options):
    rate = 1 / seconds(options["mean"])
    return lambda rng: rng.expovariate(rate)


def normal(options):
    """Returns a sampler for a normal distribution, truncated at zero by rejection sampling."""
    mean, deviation = seconds(options["mean"]), seconds(options["sd"])

    def draw(rng):
        while True:
            value = rng.gauss(mean, deviation)
            if value >= 0:
                return value

    return draw


def lognormal(options):
    location, sigma = math.log(seconds(options["median"])), options["sigma"]
    return lambda rng: rng.lognormvariate(location, sigma)


def gamma(options):
    shape = options["shape"]
    scale = seconds(options["mean"]) / shape
    return lambda rng: rng.gammavariate(shape, scale)


def weibull(options):
    scale, shape = seconds(options["scale"]), options["shape"]
    return lambda rng: rng.weibullvariate(scale, shape)


def pareto(options):
    low, shape = seconds(options["min"]), options["shape"]
    return lambda rng: low * rng.paretovariate(shape)


def shifted(options):
    offset, rest = seconds(options["by"]), sampler(options["rest"])
    return lambda rng: offset + rest(rng)


def mixture(parts):
    samplers = [sampler(part["of"]) for part in parts]
    cum_weights = list(itertools.accumulate(part["weight"] for part in parts))
    return lambda rng: rng.choices(samplers, cum_weights=cum_weights)[0](rng)


def quantiles(points):
    """Returns an inverse transform sampler that interpolates linearly between quantiles."""
    levels = [share(point["at"]) for point in points]
    values = [seconds(point["value"]) for point in points]

    def draw(rng):
        q = rng.random()
        upper = min(max(bisect.bisect_right(levels, q), 1), len(levels) - 1)
        fraction = (q - levels[upper - 1]) / (levels[upper] - levels[upper - 1])
        return values[upper - 1] + fraction * (values[upper] - values[upper - 1])

    return draw


KINDS = {
    "constant": sampler,
    "uniform": uniform,
    "exponential": exponential,
    "normal": normal,
    "lognormal": lognormal,
    "gamma": gamma,
    "weibull": weibull,
    "pareto": pareto,
    "shifted": shifted,
    "mixture": mixture,
    "quantiles": quantiles,
}
