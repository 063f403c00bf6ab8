"""Checks measured flows against edgelag's reported metrics, as its operation export omits flows."""

import functools

from .comparison import Row
from .estimates import estimate, mean, quantile
from .metrics import FRACTION_TOLERANCE, Metric, time_metric


def intact(flows):
    return [flow for flow in flows if flow.cause is None]


def failure_rate(flows):
    return mean(flow.cause is not None for flow in flows)


def mean_retries(flows):
    return mean(flow.retries for flow in intact(flows))


def flow_time(q, flows):
    """Returns the `q`-quantile of completion time among successful flows."""
    return quantile([flow.end - flow.start for flow in intact(flows)], q)


# Keyed by the `metric` and `stat` columns in edgelag's output tables.
METRICS = {
    ("flow_failures", "rate"): Metric("failed flows", "%", failure_rate, FRACTION_TOLERANCE),
    ("flow_retries", "mean"): Metric("retries", "per flow", mean_retries, tolerance=0),
    ("flow_time", "p50"): time_metric("flow p50", functools.partial(flow_time, 0.5)),
    ("flow_time", "p95"): time_metric("flow p95", functools.partial(flow_time, 0.95)),
}


def flow_rows(predicted, batches, confidence):
    """Returns comparison rows for every client whose flows can fail.

    `predicted` is the result of `prediction.flows`. Each batch is a list of measured flows.
    """
    rows = []
    for client, values in predicted.items():
        if ("flow_failures", "rate") not in values:
            continue

        groups = [filter_by_client(client, batch) for batch in batches]
        rows += metric_rows(client, values, groups, confidence)
    return rows


def filter_by_client(client, flows):
    return [flow for flow in flows if flow.client == client]


def metric_rows(client, values, groups, confidence):
    """Yields a row for each entry in `METRICS` that has both a prediction and a measurement."""
    for metric_key, metric in METRICS.items():
        actual = estimate(groups, metric.statistic)
        if actual is None or metric_key not in values:
            continue

        expected = estimate(values[metric_key], float, is_pooled=False)
        allowed = metric.allowed_difference(expected, actual, confidence)
        yield Row(f"{metric.name}: {client}", metric.unit, expected, actual, allowed)
