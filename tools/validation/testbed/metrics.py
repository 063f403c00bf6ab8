"""The metrics that are compared, and how large their differences may be."""

import typing

from .estimates import quantile
from .failover import has_failover, time_without_writes
from .recovery import recovery
from .units import seconds

MILLISECOND = 0.001


class Metric(typing.NamedTuple):
    """A metric that is a share (unit "%") or a time in seconds (unit "ms"). `statistic` computes it from operations; it
    returns `None` if there are none to compute it from. A difference is allowed up to `tolerance`, or up to the share
    `relative` of the prediction. Operations of several trials are pooled unless their order matters."""

    name: str
    unit: str
    statistic: typing.Callable
    tolerance: float
    relative: float = 0.0
    is_pooled: bool = True


def metrics(scenario):
    """All metrics that a scenario can have."""
    yield Metric("stale reads", "%", stale_rate, 0.005)
    for share in (0.5, 0.95):
        yield Metric(
            f"age of staleness p{share * 100:g}", "ms", staleness_age(share), MILLISECOND, 0.05
        )
    if any("sessions" in client for client in scenario["client"].values()):
        yield Metric("read-your-writes violations", "%", violations("read_your_writes"), 0.005)
        yield Metric("monotonic-read violations", "%", violations("monotonic_reads"), 0.005)
    yield Metric("answered operations", "%", availability, 0.01)
    for kind in ("read", "write"):
        for share in (0.5, 0.95, 0.99):
            yield Metric(
                f"{kind} latency p{share * 100:g}", "ms", latency(kind, share), MILLISECOND, 0.05
            )
    for name, fault in scenario.get("fault", {}).items():
        if period(fault)[1] < seconds(scenario["horizon"]):
            yield Metric(
                f"recovery from {name}",
                "ms",
                recovery_from(fault, scenario),
                0.5,
                0.1,
                is_pooled=False,
            )
        if has_failover(scenario):
            for population in scenario["client"]:
                yield Metric(
                    f"time without answered writes in {name}: {population}",
                    "ms",
                    pause_in(fault, population, scenario),
                    MILLISECOND,
                    0.05,
                    is_pooled=False,
                )


def answered_reads(operations):
    return [
        operation for operation in operations if operation.kind == "read" and operation.answered
    ]


def stale_rate(operations):
    """The share of the answered reads that are stale."""
    reads = answered_reads(operations)
    return sum(read.overdue is not None for read in reads) / len(reads) if reads else None


def staleness_age(share):
    """A quantile of the age of staleness of stale reads."""
    return lambda operations: quantile(staleness_ages(operations), share)


def staleness_ages(operations):
    return [operation.overdue for operation in operations if operation.overdue is not None]


def violations(guarantee):
    """The share of the answered reads that violate a session guarantee."""

    def statistic(operations):
        reads = answered_reads(operations)
        return sum(guarantee in read.broken for read in reads) / len(reads) if reads else None

    return statistic


def availability(operations):
    """The share of the operations that were answered in time."""
    return (
        sum(operation.answered for operation in operations) / len(operations)
        if operations
        else None
    )


def latency(kind, share):
    """A quantile of the latency of answered reads or writes."""
    return lambda operations: quantile(latencies(kind)(operations), share)


def latencies(kind):
    """The function that lists the latencies of answered reads or writes."""
    return lambda operations: [
        operation.end - operation.start
        for operation in operations
        if operation.kind == kind and operation.answered
    ]


def recovery_from(fault, scenario):
    """The time from the end of a fault until failures and stale reads are as frequent as they were before the fault."""
    warmup, horizon = seconds(scenario.get("warmup", "0s")), seconds(scenario["horizon"])
    return lambda operations: recovery(operations, period(fault), warmup, horizon)


def pause_in(fault, population, scenario):
    """The longest time during a fault in which no write of a population is answered."""
    return lambda operations: time_without_writes(
        operations, population, period(fault), seconds(scenario["horizon"])
    )


def period(fault):
    """The start and the end of a fault."""
    start = seconds(fault["at"])
    return start, start + seconds(fault["for"])
