"""What a failover costs: the time in which no write is answered, and the acknowledged writes that are lost."""

import itertools


def has_failover(scenario):
    """Whether the scenario has faults, and a store that replaces its leader or primary."""
    return (
        promotes(scenario)
        or "fault" in scenario
        and any("consensus" in policy for policy in policies(scenario))
    )


def promotes(scenario):
    """Whether a backup can become the primary, so that acknowledged writes can be lost."""
    return any("promote_after" in policy.get("primary-backup", {}) for policy in policies(scenario))


def policies(scenario):
    return [
        namespace.get("replication", {}) for namespace in scenario.get("namespace", {}).values()
    ]


def time_without_writes(operations, population, fault, horizon):
    """The longest time between two answers to writes of a population, of those times that overlap a fault. `fault` is
    its start and its end. If no answer follows, the time ends at the horizon."""
    fault_start, fault_end = fault
    answers = sorted(
        operation.end
        for operation in operations
        if operation.kind == "write"
        and operation.answered
        and operation.client.startswith(f"{population}/")
    )
    pauses = itertools.pairwise([*answers, horizon])
    return max(
        (end - start for start, end in pauses if end > fault_start and start < fault_end),
        default=None,
    )


def lost_share(writes, surviving, warmup):
    """The share of the writes that committed after the warm-up, but are not among the surviving ones. `writes` has the
    time of the commit for the name of each write."""
    measured = {name for name, committed in writes.items() if committed >= warmup}
    return len(measured - surviving) / len(measured)
