"""Computes confidence intervals by splitting operations into nearly independent groups.

A prediction uses ten trials. A measurement uses the method of batch means, splitting one run into
ten equal intervals. Either way, Student's t-distribution with nine degrees of freedom applies. For
setups with more than ten runs and trials, this is conservative: intervals are up to 18% too wide.
"""

import math
import statistics
import typing

GROUPS = 10
# Two-sided critical t-values for nine degrees of freedom, keyed by confidence level.
STUDENT = {0: 0.0, 0.95: 2.262, 0.99: 3.250, 0.999: 4.781}


class Estimate(typing.NamedTuple):
    value: float
    standard_error: float | None  # `None` for a single group


def batches(operations, start, end, count):
    """Splits the operations that start in `[start, end)` into `count` equal time intervals."""
    groups = [[] for _ in range(count)]
    for operation in operations:
        if start <= operation.start < end:
            groups[int((operation.start - start) / (end - start) * count)].append(operation)
    return groups


def estimate(groups, statistic, is_pooled=True):
    """Estimates `statistic`, deriving its standard error from the between-group variance.

    Evaluates it over all operations if `is_pooled`, and otherwise averages the per-group values.
    Returns `None` if `statistic` returns `None` (too few operations) for any group.
    """
    values = [statistic(group) for group in groups]
    if None in values:
        return None
    if len(values) == 1:
        return Estimate(values[0], None)

    if is_pooled:
        value = statistic([operation for group in groups for operation in group])
    else:
        value = statistics.mean(values)
    return Estimate(value, statistics.stdev(values) / math.sqrt(len(values)))


def joint_error(a, b):
    """Returns the standard error of `a - b`, assuming independent estimates."""
    return math.hypot(a.standard_error, b.standard_error)


def joint_interval(a, b, confidence):
    """Returns the confidence interval half-width for `a - b`, assuming independent estimates."""
    return STUDENT[confidence] * joint_error(a, b)


def quantile(values, q):
    """Returns the nearest-rank `q`-quantile, or `None` if `values` is empty."""
    if not values:
        return None
    rank = max(math.ceil(q * len(values)), 1)
    return sorted(values)[rank - 1]


def mean(values):
    """Returns the mean, counting booleans as 0 or 1, or `None` if `values` is empty."""
    values = list(values)
    return statistics.fmean(values) if values else None
