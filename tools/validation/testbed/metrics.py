"""Defines the metrics on which prediction and measurement must agree, and their tolerances."""

import typing
from functools import partial

from .estimates import joint_interval, mean, quantile
from .failover import has_failover, time_with_failures, time_without_writes
from .operations import is_stale
from .recovery import recovery
from .scenarios import duration_seconds, failed_machines, period, warmup_seconds

FRACTION_TOLERANCE = 0.005


class Metric(typing.NamedTuple):
    """A metric to compare. Values are fractions (displayed in "%") or seconds (in "ms")."""

    name: str
    unit: str
    # Maps a list of operations to a value, or to `None` if no operation qualifies.
    statistic: typing.Callable
    # The absolute tolerance, and the relative tolerance as a fraction of the prediction.
    tolerance: float
    relative: float = 0.0
    # Whether to pool operations across trials. Metrics that depend on operation order can't.
    is_pooled: bool = True

    def allowed_difference(self, predicted, measured, confidence):
        """Returns the largest of the joint confidence interval and the two tolerances."""
        interval = joint_interval(predicted, measured, confidence)
        return max(interval, self.tolerance, self.relative * predicted.value)


def time_metric(name, statistic, is_pooled=True):
    """Creates a duration metric with a tolerance of 1 ms or 5%, whichever is larger."""
    return Metric(name, "ms", statistic, tolerance=0.001, relative=0.05, is_pooled=is_pooled)


def metrics(scenario):
    """Yields every metric that may apply to `scenario`."""
    yield Metric("stale reads", "%", stale_rate, FRACTION_TOLERANCE)
    for q in (0.5, 0.95):
        yield time_metric(f"age of staleness p{q * 100:g}", partial(staleness_age, q))

    if any("sessions" in client for client in scenario["client"].values()):
        read_your_writes = partial(violations, "read_your_writes")
        monotonic = partial(violations, "monotonic_reads")
        yield Metric("read-your-writes violations", "%", read_your_writes, FRACTION_TOLERANCE)
        yield Metric("monotonic-read violations", "%", monotonic, FRACTION_TOLERANCE)

    yield Metric("answered operations", "%", availability, tolerance=0.01)
    for kind in ("read", "write"):
        for q in (0.5, 0.95, 0.99):
            yield time_metric(f"{kind} latency p{q * 100:g}", partial(latency, kind, q))

    for name, fault in scenario.get("fault", {}).items():
        yield from fault_metrics(scenario, name, period(fault))


def fault_metrics(scenario, name, fault):
    """Yields the recovery and failover metrics for the `Period` `fault`."""
    duration = duration_seconds(scenario)
    if fault.end < duration:
        statistic = partial(
            recovery, fault=fault, warmup=warmup_seconds(scenario), duration=duration
        )
        yield Metric(
            f"recovery from {name}", "ms", statistic, tolerance=0.5, relative=0.1, is_pooled=False
        )

    # While one machine is down, the others keep answering.
    if failed_machines(scenario["fault"][name]):
        yield time_metric(f"time with failed requests in {name}", time_with_failures, False)
    elif has_failover(scenario):
        for population in scenario["client"]:
            statistic = partial(
                time_without_writes, population=population, fault=fault, duration=duration
            )
            title = f"time without answered writes in {name}: {population}"
            yield time_metric(title, statistic, is_pooled=False)


def answered_reads(operations):
    return [operation for operation in operations if operation.is_answered_read]


def stale_rate(operations):
    """Returns the fraction of successful reads that were stale."""
    return mean(is_stale(read) for read in answered_reads(operations))


def staleness_age(q, operations):
    """Returns the `q`-quantile of staleness age, over stale reads only."""
    return quantile(staleness_ages(operations), q)


def staleness_ages(operations):
    return [operation.overdue for operation in operations if operation.overdue is not None]


def violations(guarantee, operations):
    """Returns the fraction of successful reads that violated the session guarantee."""
    return mean(guarantee in read.violated for read in answered_reads(operations))


def availability(operations):
    """Returns the fraction of operations that succeeded before their timeout."""
    return mean(operation.answered for operation in operations)


def latency(kind, q, operations):
    """Returns the `q`-quantile of latency for successful operations of the given kind."""
    return quantile(latencies(kind, operations), q)


def latencies(kind, operations):
    return [
        operation.end - operation.start
        for operation in operations
        if operation.kind == kind and operation.answered
    ]
