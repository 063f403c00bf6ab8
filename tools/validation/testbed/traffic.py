"""Tracks cache hits and origin requests, which the client-side operation log can't show."""

import dataclasses
import itertools
import typing

from .estimates import mean
from .scenarios import period, scenario_faults, warmup_seconds


class CacheMetric(typing.NamedTuple):
    """Identifies a cache metric by the `metric` and `phase` columns in edgelag's output."""

    metric: str
    phase: str  # "before", "during", or "after" the fault, or "*" for the whole trial


class Lookup(typing.NamedTuple):
    start: float
    is_hit: bool


@dataclasses.dataclass
class Traffic:
    """Cache activity during one run. Times are in seconds from the trial start."""

    lookups: list[Lookup] = dataclasses.field(default_factory=list)
    origin_requests: list[float] = dataclasses.field(default_factory=list)  # arrival times

    def hit_ratio(self, start, end):
        """Returns the hit ratio for lookups starting in [start, end), or `None` if none did."""
        return mean(is_hit for time, is_hit in self.lookups if start <= time < end)

    def origin_rate(self, start, end):
        """Returns origin requests per second over [start, end)."""
        return sum(start <= time < end for time in self.origin_requests) / (end - start)

    def batches(self, scenario, duration, count):
        """Splits the time after warm-up into `count` equal batches and returns each one's metrics.

        `count` must be 1 if the scenario has a fault.
        """
        warmup = warmup_seconds(scenario)
        bounds = [warmup + (duration - warmup) * number / count for number in range(count + 1)]
        return [self.values(scenario, start, end) for start, end in itertools.pairwise(bounds)]

    def values(self, scenario, start, end):
        """Computes every `CacheMetric` over [start, end)."""
        metrics = {CacheMetric("hit_ratio", "*"): self.hit_ratio(start, end)}
        for phase, times in phases(scenario, start, end).items():
            metrics[CacheMetric("origin_requests", phase)] = self.origin_rate(*times)
        return metrics


def phases(scenario, start, end):
    """Splits [start, end) into named phases around the scenario's fault, if it has one."""
    if "fault" not in scenario:
        return {"*": (start, end)}

    [fault] = scenario_faults(scenario)
    fault_start, fault_end = period(fault)
    return {
        "before": (start, fault_start),
        "during": (fault_start, fault_end),
        "after": (fault_end, end),
    }
