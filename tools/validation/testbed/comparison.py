"""Checks whether predictions match measurements, allowing for sampling error."""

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
    """A predicted and measured value for one metric.

    Values are fractions (displayed as %), seconds (displayed as ms), or requests per second.
    """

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
    """Returns a row for each metric available in both the predicted and the measured samples."""
    rows = []
    for metric in metrics(scenario):
        expected = estimate_metric(metric, predicted)
        actual = estimate_metric(metric, measured)
        if expected is None or actual is None:
            continue

        actual = with_error(actual, expected)
        allowed = metric.allowed_difference(expected, actual, confidence)
        rows.append(Row(metric.name, metric.unit, expected, actual, allowed))

    rows += lost_writes_row(predicted, measured, confidence)
    rows += visibility_row(predicted, measured)
    return rows


def estimate_metric(metric, samples):
    groups = [sample.operations for sample in samples]
    return estimate(groups, metric.statistic, metric.is_pooled)


def with_error(measured, predicted):
    """Fills in the measurement's standard error if it's missing.

    A run with faults yields only one sample. Under the null hypothesis that the prediction is
    correct, that sample has the variance of one simulated trial.
    """
    if measured.standard_error is not None:
        return measured
    return Estimate(measured.value, predicted.standard_error * math.sqrt(GROUPS))


def lost_writes_row(predicted, measured, confidence):
    """Compares the fraction of lost writes. Returns `[]` if either side lacks the metric.

    Loss is recorded per trial, so it can't be pooled across operations.
    """
    lost_fraction = operator.attrgetter("log.lost_writes")
    expected = estimate(predicted, lost_fraction, is_pooled=False)
    actual = estimate(measured, lost_fraction, is_pooled=False)
    if expected is None or actual is None:
        return []

    actual = with_error(actual, expected)
    allowed = max(joint_interval(expected, actual, confidence), LOSS_TOLERANCE)
    return [Row("lost writes", "%", expected, actual, allowed)]


def traffic_rows(predicted, measured, confidence):
    """Compares the measured cache metrics: hit ratio and origin request rate.

    `predicted` and `measured` each hold one dict of metric values per trial or batch.
    """
    rows = []
    for metric_key in measured[0]:
        value = operator.itemgetter(metric_key)
        expected = estimate(predicted, value, is_pooled=False)
        actual = with_error(estimate(measured, value, is_pooled=False), expected)
        interval = joint_interval(expected, actual, confidence)

        if metric_key.metric == "hit_ratio":
            rows.append(Row("hit ratio", "%", expected, actual, max(interval, HIT_TOLERANCE)))
        else:
            when = "" if metric_key.phase == "*" else f" {metric_key.phase} the fault"
            rows.append(Row(f"origin requests{when}", "/s", expected, actual, interval))
    return rows


def visibility_row(predicted, measured):
    """Compares the predicted and measured t-visibility curves by their RMS difference.

    The row's predicted value is the difference expected from sampling noise alone. The row passes
    at up to twice that value, or `VISIBILITY_TOLERANCE` if that is larger.
    """
    window = visibility_window(predicted)
    if not window:
        return []
    return [visibility_difference(visibility(predicted, window), visibility(measured, window))]


def visibility_difference(predicted, measured):
    """Returns the row for two t-visibility curves whose points share a grid."""
    differences = []
    errors = []
    for prediction, measurement in zip(predicted, measured):
        expected = Estimate(prediction.y, prediction.standard_error)
        actual = with_error(Estimate(measurement.y, measurement.standard_error), expected)
        differences.append(expected.value - actual.value)
        errors.append(joint_error(expected, actual))

    noise = root_mean_square(errors)
    return Row(
        metric="t-visibility, RMS difference",
        unit="%",
        predicted=Estimate(noise, 0),
        measured=Estimate(root_mean_square(differences), 0),
        allowed=max(VISIBILITY_TOLERANCE, 2 * noise) - noise,
    )


def root_mean_square(values):
    squares = [value**2 for value in values]
    return math.sqrt(sum(squares) / len(squares))
