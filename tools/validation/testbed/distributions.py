"""Random times with the distributions of a scenario."""

import bisect
import itertools
import math

from .units import seconds, share


def sampler(spec):
    """A function that draws a time in seconds with a random generator.

    `spec` is a time or a distribution.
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
    """Without negative values: they are drawn again."""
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
    by, rest = seconds(options["by"]), sampler(options["rest"])
    return lambda rng: by + rest(rng)


def mixture(parts):
    samplers = [sampler(part["of"]) for part in parts]
    cumulated = list(itertools.accumulate(part["weight"] for part in parts))
    return lambda rng: rng.choices(samplers, cum_weights=cumulated)[0](rng)


def quantiles(points):
    """Linear between the given points."""
    shares = [share(point["at"]) for point in points]
    values = [seconds(point["value"]) for point in points]

    def draw(rng):
        at = rng.random()
        upper = min(max(bisect.bisect_right(shares, at), 1), len(shares) - 1)
        part = (at - shares[upper - 1]) / (shares[upper] - shares[upper - 1])
        return values[upper - 1] + part * (values[upper] - values[upper - 1])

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
