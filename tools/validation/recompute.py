#!/usr/bin/env python3
"""Recomputes the predictions in results/validation and compares them with the stored measurements.

    tools/validation/recompute.py [SETUP...]

Run this after changing the model. It needs none of the real systems.
"""

import argparse
import csv
import functools
import json
import os

import capacity
import validate
from testbed import comparison, curves, flow_metrics, prediction, report, scenarios
from testbed.comparison import Row
from testbed.estimates import GROUPS, STUDENT, Estimate, estimate, joint_interval
from testbed.flows import has_flows
from testbed.processes import Processes

ROOT = validate.HERE.parent.parent
RESULTS = ROOT / "results/validation"
CONFIDENCE = 0.99
# At this confidence level, a row's allowed difference is just its metric's tolerance.
NO_INTERVAL = 0
# Maps each capacity row's name prefix to an edgelag metric.
CAPACITY_METRICS = {
    "utilization": "utilization",
    "latency p50": "read.p50",
    "latency p99": "read.p99",
    "timeouts": "read.failed_requests",
    "downtime": "read.longest_outage",
    "recovery": "recovery",
}


def read_csv(path):
    """Returns a file's rows without the header."""
    return list(csv.reader(path.read_text().splitlines()))[1:]


def measured_estimate(cells):
    _, unit, _, _, value, margin, *_ = cells
    factor = report.FACTORS[unit]
    return Estimate(float(value) / factor, float(margin) / factor / STUDENT[0.95])


def flow_rows(predicted):
    for client, values in predicted.items():
        for key, metric in flow_metrics.METRICS.items():
            if key in values:
                value = estimate(values[key], float, is_pooled=False)
                tolerance = metric.allowed_difference(value, value, NO_INTERVAL)
                yield Row(f"{metric.name}: {client}", metric.unit, value, value, tolerance)


def update_curves(path, samples, duration):
    """Replaces the predicted curves. Returns the t-visibility row, if that curve was measured."""
    measured = [row for row in read_csv(path) if row[1] == "measured"]
    points = [
        curves.Point(*(float(cell) if cell else None for cell in row[2:]))
        for row in measured
        if row[0] == "t_visibility"
    ]

    # The first point is the middle of the first bin.
    window = 2 * points[0].x * curves.VISIBILITY_POINTS if points else None
    predicted = [
        [name, "predicted", *map(report.curve_cell, point)]
        for name, curve in report.named_curves(samples, window, duration)
        for point in curve
    ]
    report.write_csv(path, [report.CURVE_COLUMNS, *predicted, *measured])

    if not points:
        return None
    return comparison.visibility_difference(curves.visibility(samples, window), points)


def recompute_setup(edgelag, directory, facts):
    """Yields the new cells for each stored row."""
    name = directory.name
    scenario = validate.load_scenario(name)
    duration = float(facts["duration"].removesuffix(" s"))
    settings = {key: value for key, value in facts.items() if key.startswith("site.")}
    settings["duration"] = f"{duration}s"
    run = (edgelag, validate.scenario_path(name), settings, validate.RUNS.get(name, GROUPS))

    # Comparing the prediction with itself yields each metric's estimate and tolerance.
    visibility = None
    if has_flows(scenario):
        rows = list(flow_rows(prediction.flows(*run)))
    else:
        warmup = scenarios.warmup_seconds(scenario)
        samples = [curves.Sample(log, log.since(warmup)) for log in prediction.trials(*run)]
        rows = comparison.compare(scenario, samples, samples, NO_INTERVAL)
        if (directory / "curves.csv").exists():
            visibility = update_curves(directory / "curves.csv", samples, duration)
    if name in validate.WITH_TRAFFIC:
        traffic = prediction.traffic(*run)
        rows += comparison.traffic_rows(traffic, traffic, NO_INTERVAL)
    predictions = {row.metric: row for row in rows}

    for cells in read_csv(directory / "comparison.csv"):
        if cells[0].startswith("t-visibility"):
            # Older runs didn't store the measured curve.
            yield report.cells(visibility) if visibility else cells
            continue

        row = predictions[cells[0]]
        row.measured = measured_estimate(cells)
        row.allowed = max(row.allowed, joint_interval(row.predicted, row.measured, CONFIDENCE))
        yield report.cells(row)


def recompute_capacity(edgelag, directory, facts):
    """Returns the new cells for each stored row of a capacity experiment."""

    @functools.cache
    def predict(situation):
        match situation:
            case "peak":
                return experiment.predict_peak()
            case "flush":
                return experiment.predict_flush()
            case rate:
                return experiment.predict({"client.users.reads": f'"{rate}"'})

    with Processes(None) as processes:
        experiment = capacity.Experiment(edgelag, processes)
        experiment.settings = {key: value for key, value in facts.items() if "." in key}

        for cells in read_csv(directory / "comparison.csv"):
            name, unit, *_ = cells
            if name.startswith("highest rate"):
                predicted = Estimate(experiment.highest_rate(f"read.p99 < {name.split()[-2]}ms"), 0)
            else:
                start = next(filter(name.startswith, CAPACITY_METRICS))
                predicted = predict(name.split()[-1])[CAPACITY_METRICS[start]]
            experiment.compare(name, unit, predicted, measured_estimate(cells))
    return map(report.cells, experiment.rows)


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument(
        "setups", nargs="*", help="such as nginx-ttl or capacity/redis [default: all]"
    )
    parser.add_argument("--edgelag", type=os.path.abspath, default=ROOT / "target/release/edgelag")
    options = parser.parse_args()

    directories = [RESULTS / name for name in options.setups]
    for directory in directories or sorted(path.parent for path in RESULTS.rglob("run.json")):
        facts = json.loads((directory / "run.json").read_text())
        recompute = recompute_capacity if directory.parent.name == "capacity" else recompute_setup
        rows = list(recompute(options.edgelag, directory, facts))
        report.write_csv(directory / "comparison.csv", [report.COLUMNS, *rows])

        agreeing = sum(row[-1] == "agrees" for row in rows)
        print(f"{directory.relative_to(RESULTS)}: {agreeing} of {len(rows)} agree", flush=True)


if __name__ == "__main__":
    main()
