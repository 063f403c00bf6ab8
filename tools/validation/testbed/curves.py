"""Computes curves on a common grid, so predictions and measurements can be compared pointwise."""

import dataclasses
import math
import typing

from .estimates import Estimate, quantile
from .metrics import answered_reads, staleness_ages

VISIBILITY_POINTS = 15
CDF_LEVELS = [number / 100 for number in range(100)]
TIMELINE_SLICES = 40


class Sample(typing.NamedTuple):
    """The operations in one trial or batch, along with the log they came from."""

    log: object
    operations: list


class Point(typing.NamedTuple):
    x: float
    y: float
    standard_error: float | None = None  # `None` if unknown


@dataclasses.dataclass(slots=True)
class Count:
    """The numerator and denominator of a hit ratio."""

    hits: int = 0
    attempts: int = 0

    def add(self, is_hit):
        self.hits += is_hit
        self.attempts += 1


def visibility_window(samples):
    """Returns the time window after a commit that covers 99.9% of stale reads."""
    ages = [age for sample in samples for age in staleness_ages(sample.operations)]
    return quantile(ages, 0.999)


def visibility(samples, window):
    """Computes t-visibility: the fraction of reads that see a write t seconds after it commits."""
    counts = [visibility_counts(sample, window) for sample in samples]
    return ratio_curve(counts, window / VISIBILITY_POINTS)


def visibility_counts(sample, window):
    """Bins reads by time since commit. A read is a hit if it saw that version or a newer one."""
    counts = [Count() for _ in range(VISIBILITY_POINTS)]
    for read in answered_reads(sample.operations):
        for since, version in sample.log.commits_before(read, window):
            index = min(int(since / window * VISIBILITY_POINTS), VISIBILITY_POINTS - 1)
            counts[index].add(read.version >= version)
    return counts


def timeline(samples, duration, check):
    """Computes the fraction of operations that satisfy `check` in each time bin.

    `check` can return `None` to exclude an operation.
    """
    counts = [timeline_counts(sample, duration, check) for sample in samples]
    return ratio_curve(counts, duration / TIMELINE_SLICES)


def timeline_counts(sample, duration, check):
    counts = [Count() for _ in range(TIMELINE_SLICES)]
    for operation in sample.operations:
        is_hit = check(operation)
        if is_hit is not None and operation.start < duration:
            counts[int(operation.start / duration * TIMELINE_SLICES)].add(is_hit)
    return counts


def ratio_curve(counts, width):
    """Yields the hit ratio at the midpoint of each nonempty time bin.

    `counts[i][j]` is the `Count` for sample `i` and bin `j`.
    """
    for index, groups in enumerate(zip(*counts)):
        if fraction := ratio(groups):
            yield Point((index + 0.5) * width, fraction.value, fraction.standard_error)


def ratio(groups):
    """Pools per-group `Count`s with a ratio estimator. Returns `None` if there were no attempts."""
    attempts = sum(group.attempts for group in groups)
    if not attempts:
        return None

    fraction = sum(group.hits for group in groups) / attempts
    if len(groups) == 1:
        return Estimate(fraction, None)

    deviations = sum((group.hits - fraction * group.attempts) ** 2 for group in groups)
    return Estimate(fraction, math.sqrt(deviations * len(groups) / (len(groups) - 1)) / attempts)


def cumulative(values):
    """Returns the empirical CDF up to the 99th percentile."""
    ordered = sorted(values)
    return [Point(ordered[int(q * len(ordered))], q) for q in CDF_LEVELS]
