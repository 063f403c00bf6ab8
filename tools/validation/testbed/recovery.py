"""Measures recovery time after a fault, as defined in docs/src/model/faults.md.

A window slides forward from the end of the fault. The system has recovered once the failure rate
and the stale-read rate have each dropped to at most two standard errors above their pre-fault
baseline. With a 10% baseline and 100 reads in the window, the cutoff is 16%.
"""

import bisect
import math

from .operations import is_stale

# The window spans one slice of edgelag's timeline and advances a tenth of a slice per step.
SLICES = 60
STEPS = 10


def has_failed(operation):
    return not operation.answered


def recovery(operations, fault, warmup, duration):
    """Returns the recovery time in seconds, measured from the end of the `Period` `fault`.

    If the system never recovers, the result is right-censored at the trial's last window.
    """
    failures = Events(operations, has_failed)
    stale_reads = Events(operations, is_stale)
    return max(
        time_to_baseline(events, fault, warmup, duration) for events in (failures, stale_reads)
    )


class Events:
    """A boolean time series of `check(operation)`, skipping `None` results."""

    def __init__(self, operations, check):
        checked = [operation for operation in operations if check(operation) is not None]
        self.times = [operation.start for operation in checked]
        self.happened = [check(operation) for operation in checked]

    def rate(self, start, end):
        """Returns the event fraction in [start, end) and the sample size, clamped to at least 1."""
        first = bisect.bisect_left(self.times, start)
        last = bisect.bisect_left(self.times, end)
        count = max(last - first, 1)
        return sum(self.happened[first:last]) / count, count


def time_to_baseline(events, fault, warmup, duration):
    """Returns how long after the fault the event rate takes to fall back to its baseline."""
    baseline, _ = events.rate(warmup, fault.start)
    window = duration / SLICES

    start = fault.end
    while start + window < duration:
        rate, count = events.rate(start, start + window)
        standard_error = math.sqrt(baseline * (1 - baseline) / count)
        if rate <= baseline + 2 * standard_error:
            break
        start += window / STEPS
    return start - fault.end
