"""Curves of predicted and measured operations over the same points."""

import math
import typing

from .estimates import quantile
from .metrics import staleness_ages

VISIBILITY_POINTS = 15
CDF_SHARES = [number / 100 for number in range(100)]
TIMELINE_SLICES = 40


class Sample(typing.NamedTuple):
    """One of the groups that estimates need: some operations and the log that they are from."""

    log: object
    operations: list


class Point(typing.NamedTuple):
    x: float
    y: float
    standard_error: float | None = None  # `None` if there is no estimate


def visibility_window(samples):
    """The time after a commit in which nearly all stale reads happen."""
    return quantile([age for sample in samples for age in staleness_ages(sample.operations)], 0.999)


def visibility(samples, window):
    """t-visibility: the share of reads that return a version or a newer one, by the time since its commit."""
    counts = [visibility_counts(sample, window) for sample in samples]
    width = window / VISIBILITY_POINTS
    for index, groups in enumerate(zip(*counts)):
        if share := ratio(groups):
            yield Point((index + 0.5) * width, *share)


def visibility_counts(sample, window):
    """Fresh reads and all reads in each part of the window."""
    counts = [[0, 0] for _ in range(VISIBILITY_POINTS)]
    for read in sample.operations:
        if read.kind == "read" and read.answered:
            for since, version in sample.log.commits_before(read, window):
                count = counts[min(int(since / window * VISIBILITY_POINTS), VISIBILITY_POINTS - 1)]
                count[0] += read.version >= version
                count[1] += 1
    return counts


def ratio(groups):
    """Hits divided by attempts over all groups, with the standard error of this ratio. `None` without attempts."""
    hits, attempts = (sum(column) for column in zip(*groups))
    if not attempts:
        return None
    share, number = hits / attempts, len(groups)
    if number == 1:
        return share, None
    deviations = sum((own_hits - share * own_attempts) ** 2 for own_hits, own_attempts in groups)
    return share, math.sqrt(deviations * number / (number - 1)) / attempts


def cumulative(values):
    """The share of values up to a value, without the largest hundredth."""
    ordered = sorted(values)
    return [Point(ordered[int(share * len(ordered))], share) for share in CDF_SHARES]


def is_stale(operation):
    """Whether a read is stale; `None` for operations that cannot be."""
    return (
        operation.overdue is not None if operation.kind == "read" and operation.answered else None
    )


def is_answered(operation):
    return operation.answered


def timeline(samples, duration, count):
    """The share of operations for which `count` is true, by time. Ignores those for which it is `None`."""
    groups = [[[0, 0] for _ in range(TIMELINE_SLICES)] for _ in samples]
    for sample, counts in zip(samples, groups):
        for operation in sample.operations:
            hit = count(operation)
            if hit is not None and operation.start < duration:
                part = counts[int(operation.start / duration * TIMELINE_SLICES)]
                part[0] += hit
                part[1] += 1
    for index, parts in enumerate(zip(*groups)):
        if share := ratio(parts):
            yield Point((index + 0.5) * duration / TIMELINE_SLICES, *share)
