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
    """One row for each metric that both lists of samples have."""
    rows = []
    for metric in metrics(scenario):
        expected = estimate_of(metric, predicted)
        found = estimate_of(metric, measured)
        if expected is None or found is None:
            continue

        found = with_error(found, expected)
        allowed = metric.allowed_difference(expected, found, confidence)
        rows.append(Row(metric.name, metric.unit, expected, found, allowed))

    rows += lost_writes_row(predicted, measured, confidence)
    rows += visibility_row(predicted, measured)
    return rows


def estimate_of(metric, samples):
    groups = [sample.operations for sample in samples]
    return estimate(groups, metric.statistic, metric.is_pooled)


def with_error(measured, predicted):
    """The measured estimate with a standard error.

    A measurement during faults is a single sample. If the prediction is right, it varies as much as
    one trial.
    """
    if measured.standard_error is not None:
        return measured
    return Estimate(measured.value, predicted.standard_error * math.sqrt(GROUPS))


def lost_writes_row(predicted, measured, confidence):
    """The share of lost writes, if both sides know it.

    It belongs to whole trials, not to their operations.
    """
    share = operator.attrgetter("log.lost_writes")
    expected = estimate(predicted, share, is_pooled=False)
    found = estimate(measured, share, is_pooled=False)
    if expected is None or found is None:
        return []

    found = with_error(found, expected)
    allowed = max(joint_interval(expected, found, confidence), LOSS_TOLERANCE)
    return [Row("lost writes", "%", expected, found, allowed)]


def traffic_rows(predicted, measured, confidence):
    """One row for each measured metric of caches.

    Both sides are lists with the values of each trial or batch.
    """
    rows = []
    for metric_key in measured[0]:
        value = operator.itemgetter(metric_key)
        expected = estimate(predicted, value, is_pooled=False)
        found = with_error(estimate(measured, value, is_pooled=False), expected)
        interval = joint_interval(expected, found, confidence)

        if metric_key.metric == "hit_ratio":
            rows.append(Row("hit ratio", "%", expected, found, max(interval, HIT_TOLERANCE)))
        else:
            when = "" if metric_key.phase == "*" else f" {metric_key.phase} the fault"
            rows.append(Row(f"origin requests{when}", "/s", expected, found, interval))
    return rows


def visibility_row(predicted, measured):
    """The root mean square difference between both curves of t-visibility.

    The row's prediction is the difference that random errors alone cause. Twice as much is allowed.
    """
    window = visibility_window(predicted)
    if not window:
        return []

    differences = []
    errors = []
    for one, other in zip(visibility(predicted, window), visibility(measured, window)):
        expected = Estimate(one.y, one.standard_error)
        found = with_error(Estimate(other.y, other.standard_error), expected)
        differences.append(expected.value - found.value)
        errors.append(joint_error(expected, found))

    noise = root_mean_square(errors)
    row = Row(
        metric="t-visibility, RMS difference",
        unit="%",
        predicted=Estimate(noise, 0),
        measured=Estimate(root_mean_square(differences), 0),
        allowed=max(VISIBILITY_TOLERANCE, 2 * noise) - noise,
    )
    return [row]


def root_mean_square(values):
    squares = [value**2 for value in values]
    return math.sqrt(sum(squares) / len(squares))
