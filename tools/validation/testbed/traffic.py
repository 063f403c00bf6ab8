"""What operations do not show: which reads were hits, and how many requests reached the origin."""

import dataclasses
import itertools
import typing

from .metrics import period
from .units import seconds


class Figure(typing.NamedTuple):
    """A figure of caches, by the columns `metric` and `phase` of edgelag's tables."""

    metric: str
    phase: str  # "*" for the whole trial; "before", "during" or "after" the faults


@dataclasses.dataclass
class Traffic:
    """What caches did in one run. Times are in seconds since the start of the trial."""

    lookups: list = dataclasses.field(
        default_factory=list
    )  # (start of a read, whether it was a hit)
    origin_requests: list = dataclasses.field(default_factory=list)  # times of arrival

    def hit_ratio(self, start, end):
        """The share of hits among the reads that start between two times; `None` without reads."""
        hits = [is_hit for time, is_hit in self.lookups if start <= time < end]
        return sum(hits) / len(hits) if hits else None

    def origin_rate(self, start, end):
        """The requests per second that reach the origin between two times."""
        return sum(start <= time < end for time in self.origin_requests) / (end - start)

    def batches(self, scenario, duration, count):
        """The figures of each of `count` batches of equal length. A run with faults must be a single batch."""
        warmup = seconds(scenario.get("warmup", "0s"))
        bounds = [warmup + (duration - warmup) * number / count for number in range(count + 1)]
        return [self.figures(scenario, start, end) for start, end in itertools.pairwise(bounds)]

    def figures(self, scenario, start, end):
        """The value of each `Figure` between two times."""
        found = {Figure("hit_ratio", "*"): self.hit_ratio(start, end)}
        for phase, times in phases(scenario, start, end).items():
            found[Figure("origin_requests", phase)] = self.origin_rate(*times)
        return found


def phases(scenario, start, end):
    """The start and the end of each phase between two times."""
    if "fault" not in scenario:
        return {"*": (start, end)}
    [fault] = scenario["fault"].values()
    fault_start, fault_end = period(fault)
    return {
        "before": (start, fault_start),
        "during": (fault_start, fault_end),
        "after": (fault_end, end),
    }
