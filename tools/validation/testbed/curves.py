"""Curves of predicted and measured operations over the same points."""

import dataclasses
import math
import typing

from .estimates import Estimate, quantile
from .metrics import answered_reads, staleness_ages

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


@dataclasses.dataclass(slots=True)
class Count:
    """How many of some attempts were hits."""

    hits: int = 0
    attempts: int = 0

    def add(self, is_hit):
        self.hits += is_hit
        self.attempts += 1


def visibility_window(samples):
    """The time after a commit in which nearly all stale reads happen."""
    ages = [age for sample in samples for age in staleness_ages(sample.operations)]
    return quantile(ages, 0.999)


def visibility(samples, window):
    """t-visibility: the share of reads that have a version, by the time since its commit."""
    counts = [visibility_counts(sample, window) for sample in samples]
    return shares(counts, window / VISIBILITY_POINTS)


def visibility_counts(sample, window):
    """The reads in each part of the window. A hit returns the version or a newer one."""
    counts = [Count() for _ in range(VISIBILITY_POINTS)]
    for read in answered_reads(sample.operations):
        for since, version in sample.log.commits_before(read, window):
            index = min(int(since / window * VISIBILITY_POINTS), VISIBILITY_POINTS - 1)
            counts[index].add(read.version >= version)
    return counts


def timeline(samples, duration, check):
    """The share of operations for which `check` is true, by time.

    Ignores those for which it is `None`.
    """
    counts = [timeline_counts(sample, duration, check) for sample in samples]
    return shares(counts, duration / TIMELINE_SLICES)


def timeline_counts(sample, duration, check):
    counts = [Count() for _ in range(TIMELINE_SLICES)]
    for operation in sample.operations:
        is_hit = check(operation)
        if is_hit is not None and operation.start < duration:
            counts[int(operation.start / duration * TIMELINE_SLICES)].add(is_hit)
    return counts


def shares(counts, width):
    """A point in the middle of each slice of time that has attempts.

    `counts` has a `Count` for each sample and slice.
    """
    for index, groups in enumerate(zip(*counts)):
        if share := ratio(groups):
            yield Point((index + 0.5) * width, share.value, share.standard_error)


def ratio(groups):
    """The estimate of the share of hits from the `Count` of each group; `None` without attempts."""
    attempts = sum(group.attempts for group in groups)
    if not attempts:
        return None

    share = sum(group.hits for group in groups) / attempts
    if len(groups) == 1:
        return Estimate(share, None)

    deviations = sum((group.hits - share * group.attempts) ** 2 for group in groups)
    return Estimate(share, math.sqrt(deviations * len(groups) / (len(groups) - 1)) / attempts)


def cumulative(values):
    """The share of values up to a value, without the largest hundredth."""
    ordered = sorted(values)
    return [Point(ordered[int(share * len(ordered))], share) for share in CDF_SHARES]
