"""Measures the cost of a failover: write downtime and lost writes."""

import itertools


def has_failover(scenario):
    """Returns whether the scenario uses backup promotion or injects faults under consensus."""
    elects = any("consensus" in policy for policy in policies(scenario))
    return promotes(scenario) or (elects and "fault" in scenario)


def promotes(scenario):
    """Returns whether any namespace enables backup promotion, which can lose acked writes."""
    return any("promote_after" in policy.get("primary-backup", {}) for policy in policies(scenario))


def policies(scenario):
    """Returns each namespace's `replication` table."""
    namespaces = scenario.get("namespace", {}).values()
    return [namespace.get("replication", {}) for namespace in namespaces]


def time_without_writes(operations, population, fault, duration):
    """Returns the longest gap between write acks to `population` that overlaps the fault.

    `fault` is a `(start, end)` pair. If writes never resume, the gap is right-censored at
    `duration`.
    """
    ack_times = []
    for operation in operations:
        in_population = operation.client.startswith(f"{population}/")
        if in_population and operation.kind == "write" and operation.answered:
            ack_times.append(operation.end)
    ack_times.sort()

    fault_start, fault_end = fault
    gaps = []
    for start, end in itertools.pairwise([*ack_times, duration]):
        if end > fault_start and start < fault_end:
            gaps.append(end - start)
    return max(gaps, default=None)


def time_with_failures(operations):
    """Returns the time from the start of the first failed operation to that of the last."""
    starts = [operation.start for operation in operations if not operation.answered]
    return max(starts) - min(starts) if starts else 0.0


def lost_write_fraction(writes, surviving, warmup):
    """Returns the fraction of post-warmup commits that are missing from `surviving`.

    `writes` maps write IDs to commit times.
    """
    measured = {name for name, committed in writes.items() if committed >= warmup}
    return len(measured - surviving) / len(measured)
