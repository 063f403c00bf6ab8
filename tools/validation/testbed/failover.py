"""What a failover costs: the time without answered writes, and lost writes."""

import itertools


def has_failover(scenario):
    """Whether the scenario has faults, and a store that replaces its leader or primary."""
    elects = any("consensus" in policy for policy in policies(scenario))
    return promotes(scenario) or (elects and "fault" in scenario)


def promotes(scenario):
    """Whether a backup can become the primary, so that acknowledged writes can be lost."""
    return any("promote_after" in policy.get("primary-backup", {}) for policy in policies(scenario))


def policies(scenario):
    """The table `replication` of each namespace."""
    namespaces = scenario.get("namespace", {}).values()
    return [namespace.get("replication", {}) for namespace in namespaces]


def time_without_writes(operations, population, fault, duration):
    """The longest time between two answers to writes of a population that overlaps a fault.

    `fault` is its start and its end. If no answer follows, the time ends with the trial.
    """
    answers = []
    for operation in operations:
        is_own = operation.client.startswith(f"{population}/")
        if is_own and operation.kind == "write" and operation.answered:
            answers.append(operation.end)
    answers.sort()

    fault_start, fault_end = fault
    pauses = []
    for start, end in itertools.pairwise([*answers, duration]):
        if end > fault_start and start < fault_end:
            pauses.append(end - start)
    return max(pauses, default=None)


def lost_share(writes, surviving, warmup):
    """The share of the writes that committed after the warm-up, but have not survived.

    `writes` has the time of the commit for the name of each write.
    """
    measured = {name for name, committed in writes.items() if committed >= warmup}
    return len(measured - surviving) / len(measured)
