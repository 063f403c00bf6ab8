"""How long a system needs to recover from a fault, by the definition in docs/src/model/faults.md.

After the end of the fault a window moves forward. The system has recovered when the share of failures in the window is
at most two standard errors above its level before the fault, and the share of stale reads too.
"""

import bisect
import math

# The window is one slice of edgelag's timeline, and moves by a tenth of it.
SLICES = 60
STEPS = 10


def failed(operation):
    return not operation.answered


def stale(operation):
    """Whether a read is stale; `None` for operations that cannot be."""
    return (
        operation.overdue is not None if operation.kind == "read" and operation.answered else None
    )


def recovery(operations, fault, warmup, horizon):
    """The time from the end of a fault to the recovery, in seconds; the rest of the trial if it is not observed.
    `fault` is the start and the end of the fault."""
    return max(
        time_to_level(operations, event, fault, warmup, horizon) for event in (failed, stale)
    )


def time_to_level(operations, event, fault, warmup, horizon):
    """The time until one kind of event is as frequent as it was before the fault."""
    events = [
        (operation.start, event(operation))
        for operation in operations
        if event(operation) is not None
    ]
    fault_start, fault_end = fault
    window = horizon / SLICES

    def share(start, end):
        part = events[bisect.bisect_left(events, (start,)) : bisect.bisect_left(events, (end,))]
        return sum(happened for _, happened in part) / max(len(part), 1), max(len(part), 1)

    level, _ = share(warmup, fault_start)
    start = fault_end
    while start + window < horizon:
        found, count = share(start, start + window)
        if found <= level + 2 * math.sqrt(level * (1 - level) / count):
            break
        start += window / STEPS
    return start - fault_end
