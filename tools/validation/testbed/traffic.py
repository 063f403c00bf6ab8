"""What operations do not show: the hits of caches, and the requests to the origin."""

import dataclasses
import itertools
import typing

from .estimates import mean
from .scenarios import faults_of, period, warmup_of


class CacheMetric(typing.NamedTuple):
    """A metric of caches, by the columns `metric` and `phase` of edgelag's tables."""

    metric: str
    phase: str  # "*" for the whole trial; "before", "during" or "after" the faults


class Lookup(typing.NamedTuple):
    """A read at a cache."""

    start: float
    is_hit: bool


@dataclasses.dataclass
class Traffic:
    """What caches did in one run. Times are in seconds since the start of the trial."""

    lookups: list[Lookup] = dataclasses.field(default_factory=list)
    origin_requests: list[float] = dataclasses.field(default_factory=list)  # times of arrival

    def hit_ratio(self, start, end):
        """The share of hits among the reads that start between two times; `None` without reads."""
        return mean(is_hit for time, is_hit in self.lookups if start <= time < end)

    def origin_rate(self, start, end):
        """The requests per second that reach the origin between two times."""
        return sum(start <= time < end for time in self.origin_requests) / (end - start)

    def batches(self, scenario, duration, count):
        """The values of each of `count` batches of equal length.

        A run with faults must be a single batch.
        """
        warmup = warmup_of(scenario)
        bounds = [warmup + (duration - warmup) * number / count for number in range(count + 1)]
        return [self.values(scenario, start, end) for start, end in itertools.pairwise(bounds)]

    def values(self, scenario, start, end):
        """The value of each `CacheMetric` between two times."""
        found = {CacheMetric("hit_ratio", "*"): self.hit_ratio(start, end)}
        for phase, times in phases(scenario, start, end).items():
            found[CacheMetric("origin_requests", phase)] = self.origin_rate(*times)
        return found


def phases(scenario, start, end):
    """The start and the end of each phase between two times."""
    if "fault" not in scenario:
        return {"*": (start, end)}

    [fault] = faults_of(scenario)
    fault_start, fault_end = period(fault)
    return {
        "before": (start, fault_start),
        "during": (fault_start, fault_end),
        "after": (fault_end, end),
    }
