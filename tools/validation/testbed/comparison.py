"""Compares samples of predicted operations with samples of measured ones."""

import dataclasses
import math
import operator

from .curves import visibility, visibility_window
from .estimates import GROUPS, Estimate, estimate, joint_error, joint_interval
from .metrics import metrics

VISIBILITY_TOLERANCE = 0.005
LOSS_TOLERANCE = 0.005
HIT_TOLERANCE = 0.005


@dataclasses.dataclass
class Row:
    """One metric. Values are shares, shown in %, seconds, shown in ms, or requests per second."""

    metric: str
    unit: str
    predicted: Estimate
    measured: Estimate
    allowed: float

    @property
    def difference(self):
        return self.measured.value - self.predicted.value

    @property
    def agrees(self):
        return abs(self.difference) <= self.allowed


def compare(scenario, predicted, measured, confidence):
    """One row for each metric. Differences are allowed up to the joint confidence interval or the metric's tolerance,
    whichever is larger."""
    rows = []
    for metric in metrics(scenario):
        estimates = [
            estimate([sample.operations for sample in samples], metric.statistic, metric.is_pooled)
            for samples in (predicted, measured)
        ]
        if None not in estimates:
            one, other = estimates[0], with_error(estimates[1], estimates[0])
            allowed = max(
                joint_interval(one, other, confidence),
                metric.tolerance,
                metric.relative * one.value,
            )
            rows.append(Row(metric.name, metric.unit, one, other, allowed))
    return (
        rows
        + lost_writes_row(predicted, measured, confidence)
        + visibility_row(predicted, measured)
    )


def with_error(measured, predicted):
    """A measurement during faults is a single sample. If the prediction is right, it varies as much as one trial."""
    if measured.standard_error is not None:
        return measured
    return Estimate(measured.value, predicted.standard_error * math.sqrt(GROUPS))


def lost_writes_row(predicted, measured, confidence):
    """The share of lost writes, if both sides know it. It belongs to whole trials, not to their operations."""
    one, other = (
        estimate([sample.log for sample in samples], lambda log: log.lost_writes, is_pooled=False)
        for samples in (predicted, measured)
    )
    if one is None or other is None:
        return []
    other = with_error(other, one)
    return [
        Row(
            "lost writes",
            "%",
            one,
            other,
            max(joint_interval(one, other, confidence), LOSS_TOLERANCE),
        )
    ]


def traffic_rows(predicted, measured, confidence):
    """One row for each measured figure of caches. Both sides are lists with the figures of each trial or batch."""
    rows = []
    for figure in measured[0]:
        one, other = (
            estimate(groups, operator.itemgetter(figure), is_pooled=False)
            for groups in (predicted, measured)
        )
        other = with_error(other, one)
        interval = joint_interval(one, other, confidence)
        if figure.metric == "origin_requests":
            name = (
                "origin requests"
                if figure.phase == "*"
                else f"origin requests {figure.phase} the fault"
            )
            rows.append(Row(name, "/s", one, other, interval))
        else:
            rows.append(Row("hit ratio", "%", one, other, max(interval, HIT_TOLERANCE)))
    return rows


def visibility_row(predicted, measured):
    """The root mean square difference between both curves of t-visibility. `predicted` is the difference that random
    errors alone cause; twice as much is allowed."""
    window = visibility_window(predicted)
    if not window:
        return []
    pairs = []
    for one, other in zip(visibility(predicted, window), visibility(measured, window)):
        predicted_share = Estimate(one.y, one.standard_error)
        pairs.append(
            (predicted_share, with_error(Estimate(other.y, other.standard_error), predicted_share))
        )
    difference = root_mean_square(one.value - other.value for one, other in pairs)
    noise = root_mean_square(joint_error(one, other) for one, other in pairs)
    allowed = max(VISIBILITY_TOLERANCE, 2 * noise) - noise
    return [
        Row(
            "t-visibility, RMS difference",
            "%",
            Estimate(noise, 0),
            Estimate(difference, 0),
            allowed,
        )
    ]


def root_mean_square(values):
    squares = [value**2 for value in values]
    return math.sqrt(sum(squares) / len(squares))
