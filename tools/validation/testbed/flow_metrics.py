"""Compares measured flows with edgelag's own values: exported operations do not show flows."""

import functools

from .comparison import Row
from .estimates import estimate, mean, quantile
from .metrics import SHARE_TOLERANCE, Metric, time_metric


def intact(flows):
    return [flow for flow in flows if flow.cause is None]


def failed_share(flows):
    return mean(flow.cause is not None for flow in flows)


def mean_retries(flows):
    return mean(flow.retries for flow in intact(flows))


def flow_time(share, flows):
    """A quantile of the time of intact flows."""
    return quantile([flow.end - flow.start for flow in intact(flows)], share)


# Metrics that edgelag has, by the columns `metric` and `stat` of its tables.
METRICS = {
    ("flow_failures", "rate"): Metric("failed flows", "%", failed_share, SHARE_TOLERANCE),
    ("flow_retries", "mean"): Metric("retries", "per flow", mean_retries, tolerance=0),
    ("flow_time", "p50"): time_metric("flow p50", functools.partial(flow_time, 0.5)),
    ("flow_time", "p95"): time_metric("flow p95", functools.partial(flow_time, 0.95)),
}


def flow_rows(predicted, batches, confidence):
    """The rows of each client whose flows can break.

    `predicted` comes from `prediction.flows`, and `batches` are lists of flows.
    """
    rows = []
    for client, values in predicted.items():
        if ("flow_failures", "rate") not in values:
            continue

        groups = [of_client(client, batch) for batch in batches]
        rows += metric_rows(client, values, groups, confidence)
    return rows


def of_client(client, flows):
    return [flow for flow in flows if flow.client == client]


def metric_rows(client, values, groups, confidence):
    """The `METRICS` of a client that both sides have."""
    for metric_key, metric in METRICS.items():
        found = estimate(groups, metric.statistic)
        if found is None or metric_key not in values:
            continue

        expected = estimate(values[metric_key], float, is_pooled=False)
        allowed = metric.allowed_difference(expected, found, confidence)
        yield Row(f"{metric.name}: {client}", metric.unit, expected, found, allowed)
