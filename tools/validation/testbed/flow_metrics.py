"""Compares measured flows with edgelag's own figures of them: exported operations do not show flows."""

import statistics

from .comparison import Row
from .estimates import Estimate, estimate, joint_interval, quantile
from .metrics import MILLISECOND, Metric

# Metrics that edgelag has, by the columns `metric` and `stat` of its tables.
METRICS = {
    ("broken", "rate"): Metric(
        "broken flows", "%", lambda flows: mean(flow.cause is not None for flow in flows), 0.005
    ),
    ("flow_retries", "mean"): Metric(
        "retries", "per flow", lambda flows: mean(flow.retries for flow in intact(flows)), 0
    ),
    ("flow_time", "p50"): Metric(
        "flow p50", "ms", lambda flows: quantile(times(flows), 0.5), MILLISECOND, 0.05
    ),
    ("flow_time", "p95"): Metric(
        "flow p95", "ms", lambda flows: quantile(times(flows), 0.95), MILLISECOND, 0.05
    ),
}
# The times that flows needed, by the column `time` of `flow_times.csv`.
NEEDED = {
    "keep": ("longest keep needed", lambda flow: flow.keep_needed),
    "further_wait": ("longest further wait needed", lambda flow: flow.wait_needed),
}
NEEDED_TOLERANCE = 0.05


def mean(values):
    values = list(values)
    return statistics.fmean(values) if values else None


def intact(flows):
    return [flow for flow in flows if flow.cause is None]


def times(flows):
    return [flow.end - flow.start for flow in intact(flows)]


def flow_rows(predicted, batches, confidence):
    """The rows of each client whose flows can break. `predicted` are `PredictedFlows`, `batches` lists of flows."""
    rows = []
    for client, figures in predicted.figures.items():
        if ("broken", "rate") not in figures:
            continue
        groups = [[flow for flow in batch if flow.client == client] for batch in batches]
        for figure, metric in METRICS.items():
            if figure in figures and (other := estimate(groups, metric.statistic)):
                one = estimate(figures[figure], float, is_pooled=False)
                allowed = max(
                    joint_interval(one, other, confidence),
                    metric.tolerance,
                    metric.relative * one.value,
                )
                rows.append(Row(f"{metric.name}: {client}", metric.unit, one, other, allowed))
        rows += needed_rows(client, predicted.longest, [flow for group in groups for flow in group])
    return rows


def needed_rows(client, longest, flows):
    """The longest times that the flows of a client needed, as far as the testbed knows them. They have no intervals."""
    for time, (name, needed) in NEEDED.items():
        if values := [value for value in map(needed, flows) if value is not None]:
            one = longest.get((client, time), 0.0)
            yield Row(
                f"{name}: {client}",
                "s",
                Estimate(one, 0),
                Estimate(max(values), 0),
                NEEDED_TOLERANCE * one,
            )
