"""The metrics that are compared, and how large their differences may be."""

import typing
from functools import partial

from .estimates import joint_interval, mean, quantile
from .failover import has_failover, time_without_writes
from .operations import is_stale
from .recovery import recovery
from .scenarios import duration_of, period, warmup_of

SHARE_TOLERANCE = 0.005


class Metric(typing.NamedTuple):
    """A share (unit "%") or a time in seconds (unit "ms")."""

    name: str
    unit: str
    # Computes it from operations. Returns `None` if there are none to compute it from.
    statistic: typing.Callable
    # Differences up to this value, or up to the share `relative` of the prediction, are allowed.
    tolerance: float
    relative: float = 0.0
    # Operations of several trials are pooled unless their order matters.
    is_pooled: bool = True

    def allowed_difference(self, predicted, measured, confidence):
        """The joint confidence interval of two estimates, or the tolerance if that is larger."""
        interval = joint_interval(predicted, measured, confidence)
        return max(interval, self.tolerance, self.relative * predicted.value)


def time_metric(name, statistic, is_pooled=True):
    """A time that may differ by 1 ms or by 5%."""
    return Metric(name, "ms", statistic, tolerance=0.001, relative=0.05, is_pooled=is_pooled)


def metrics(scenario):
    """All metrics that a scenario can have."""
    yield Metric("stale reads", "%", stale_rate, SHARE_TOLERANCE)
    for share in (0.5, 0.95):
        yield time_metric(f"age of staleness p{share * 100:g}", partial(staleness_age, share))

    if any("sessions" in client for client in scenario["client"].values()):
        own_writes = partial(violations, "read_your_writes")
        monotonic = partial(violations, "monotonic_reads")
        yield Metric("read-your-writes violations", "%", own_writes, SHARE_TOLERANCE)
        yield Metric("monotonic-read violations", "%", monotonic, SHARE_TOLERANCE)

    yield Metric("answered operations", "%", availability, tolerance=0.01)
    for kind in ("read", "write"):
        for share in (0.5, 0.95, 0.99):
            yield time_metric(f"{kind} latency p{share * 100:g}", partial(latency, kind, share))

    for name, fault in scenario.get("fault", {}).items():
        yield from fault_metrics(scenario, name, period(fault))


def fault_metrics(scenario, name, fault):
    """The metrics of one fault, which is a `Period`."""
    duration = duration_of(scenario)
    if fault.end < duration:
        time = partial(recovery, fault=fault, warmup=warmup_of(scenario), duration=duration)
        yield Metric(
            f"recovery from {name}", "ms", time, tolerance=0.5, relative=0.1, is_pooled=False
        )

    if has_failover(scenario):
        for population in scenario["client"]:
            time = partial(
                time_without_writes, population=population, fault=fault, duration=duration
            )
            title = f"time without answered writes in {name}: {population}"
            yield time_metric(title, time, is_pooled=False)


def answered_reads(operations):
    return [operation for operation in operations if operation.is_answered_read]


def stale_rate(operations):
    """The share of the answered reads that are stale."""
    return mean(is_stale(read) for read in answered_reads(operations))


def staleness_age(share, operations):
    """A quantile of the age of staleness of stale reads."""
    return quantile(staleness_ages(operations), share)


def staleness_ages(operations):
    return [operation.overdue for operation in operations if operation.overdue is not None]


def violations(guarantee, operations):
    """The share of the answered reads that violate a session guarantee."""
    return mean(guarantee in read.violated for read in answered_reads(operations))


def availability(operations):
    """The share of the operations that were answered in time."""
    return mean(operation.answered for operation in operations)


def latency(kind, share, operations):
    """A quantile of the latency of answered reads or writes."""
    return quantile(latencies(kind, operations), share)


def latencies(kind, operations):
    return [
        operation.end - operation.start
        for operation in operations
        if operation.kind == kind and operation.answered
    ]
