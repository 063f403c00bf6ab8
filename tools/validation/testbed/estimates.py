"""Estimates with confidence intervals from ten groups of operations.

A prediction has ten trials. A measurement is one run, cut into ten batches of equal length (the
method of batch means). Both give ten nearly independent values, so Student's distribution with nine
degrees of freedom applies. Some setups have more than ten runs and trials; their intervals
are up to a tenth too wide.
"""

import math
import statistics
import typing

GROUPS = 10
# Two-sided quantiles of Student's distribution with nine degrees of freedom, by confidence.
STUDENT = {0.95: 2.262, 0.99: 3.250, 0.999: 4.781}


class Estimate(typing.NamedTuple):
    value: float
    standard_error: float | None  # `None` for a single group


def batches(operations, start, end, count):
    """Divides the operations between two times into batches of equal length."""
    groups = [[] for _ in range(count)]
    for operation in operations:
        if start <= operation.start < end:
            groups[int((operation.start - start) / (end - start) * count)].append(operation)
    return groups


def estimate(groups, statistic, is_pooled=True):
    """A statistic of all operations together, or its mean over the groups.

    Its error follows from the differences between the groups. `statistic` returns `None` for too
    few operations; the estimate of such groups is `None` too.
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


def joint_error(one, other):
    """The standard error of the difference of two independent estimates."""
    return math.hypot(one.standard_error, other.standard_error)


def joint_interval(one, other, confidence):
    """Half the width of the interval for the difference of two independent estimates."""
    return STUDENT[confidence] * joint_error(one, other)


def quantile(values, share):
    """The smallest value that at least this share of the values does not exceed."""
    if not values:
        return None
    rank = max(math.ceil(share * len(values)), 1)
    return sorted(values)[rank - 1]


def mean(values):
    """The mean of numbers, or the share of true values; `None` if there are none."""
    values = list(values)
    return statistics.fmean(values) if values else None
