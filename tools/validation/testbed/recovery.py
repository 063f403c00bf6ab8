"""How long a system needs to recover from a fault, by the definition in docs/src/model/faults.md.

After the end of the fault a window moves forward. The system has recovered when the share of
failures in the window is at most two standard errors above its level before the fault, and the
share of stale reads too.
"""

import bisect
import math

from .operations import is_stale

# The window is one slice of edgelag's timeline, and moves by a tenth of it.
SLICES = 60
STEPS = 10


def has_failed(operation):
    return not operation.answered


def recovery(operations, fault, warmup, duration):
    """The seconds from the end of a fault to the recovery; the rest of the trial if there is none.

    `fault` is a `Period`.
    """
    failures = Events(operations, has_failed)
    stale_reads = Events(operations, is_stale)
    return max(time_to_level(events, fault, warmup, duration) for events in (failures, stale_reads))


class Events:
    """Whether something happened to each operation that `check` does not return `None` for."""

    def __init__(self, operations, check):
        checked = [operation for operation in operations if check(operation) is not None]
        self.times = [operation.start for operation in checked]
        self.happened = [check(operation) for operation in checked]

    def share(self, start, end):
        """The share of events between two times, and the number of operations, at least 1."""
        first = bisect.bisect_left(self.times, start)
        last = bisect.bisect_left(self.times, end)
        count = max(last - first, 1)
        return sum(self.happened[first:last]) / count, count


def time_to_level(events, fault, warmup, duration):
    """The time until one kind of event is as frequent as it was before the fault."""
    level, _ = events.share(warmup, fault.start)
    window = duration / SLICES

    start = fault.end
    while start + window < duration:
        found, count = events.share(start, start + window)
        standard_error = math.sqrt(level * (1 - level) / count)
        if found <= level + 2 * standard_error:
            break
        start += window / STEPS
    return start - fault.end
