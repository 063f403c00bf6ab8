"""Renders predicted and measured results side by side, for the terminal and as CSV."""

import csv
import dataclasses
import json
import os
import platform
import shutil
import subprocess
import time

from . import clock, curves, metrics
from .comparison import compare, traffic_rows
from .estimates import GROUPS, STUDENT, batches
from .flow_metrics import flow_rows
from .operations import is_answered, is_stale
from .scenarios import warmup_seconds

PACKAGES = [
    "redis-server",
    "postgresql-[0-9][0-9]",
    "mariadb-server",
    "etcd-server",
    "nats-server",
    "memcached",
    "haproxy",
    "nginx",
    "varnish",
    "libcaffeine-java",
    "openjdk-*-jdk-headless",
]

COLUMNS = ["metric", "unit", "predicted", "±", "measured", "±", "difference", "allowed", "verdict"]
# Scale factors from base units (fractions, seconds, and rates) to display units.
FACTORS = {"%": 100, "ms": 1000, "s": 1, "/s": 1, "per flow": 1, "requests": 1}
CURVE_COLUMNS = ["curve", "source", "time_s", "share", "standard_error"]


@dataclasses.dataclass
class Report:
    title: str
    rows: list
    curves: list  # rows in CURVE_COLUMNS order
    facts: dict  # metadata for auditing and reproducing the run
    was_disturbed: bool

    @property
    def agrees(self):
        return all(row.agrees for row in self.rows)

    def table(self):
        return [COLUMNS, *map(cells, self.rows)]

    def print(self):
        lines = self.table()
        first_width, *widths = [max(map(len, column)) for column in zip(*lines)]

        print(f"\n{self.title}")
        for metric, *others in lines:
            aligned = [cell.rjust(width) for cell, width in zip(others, widths)]
            print(metric.ljust(first_width), *aligned, sep="  ")
        for name, value in self.facts.items():
            print(f"{name}: {value}")

    def write(self, directory):
        directory.mkdir(parents=True, exist_ok=True)
        write_csv(directory / "comparison.csv", self.table())
        if self.curves:
            write_csv(directory / "curves.csv", [CURVE_COLUMNS, *self.curves])

        text = json.dumps(self.facts, indent=2, ensure_ascii=False)
        (directory / "run.json").write_text(text + "\n")


def write_csv(path, rows):
    with open(path, "w", newline="") as file:
        csv.writer(file, lineterminator="\n").writerows(rows)


def cells(row):
    """Formats one table row. The `±` columns are 95% confidence interval half-widths."""
    factor = FACTORS[row.unit]
    numbers = [
        row.predicted.value,
        STUDENT[0.95] * row.predicted.standard_error,
        row.measured.value,
        STUDENT[0.95] * row.measured.standard_error,
        row.difference,
        row.allowed,
    ]
    verdict = "agrees" if row.agrees else "DIFFERS"
    return [row.metric, row.unit, *(f"{number * factor:.2f}" for number in numbers), verdict]


def from_operations(scenario, logs, series, confidence, predicted_traffic=None):
    """Builds a report comparing predicted `logs`, and optionally traffic, to measured `series`."""
    warmup = warmup_seconds(scenario)
    predicted = [curves.Sample(log, log.since(warmup)) for log in logs]

    # Batch means assume a steady state, so a run with faults counts as a single sample.
    count = 1 if "fault" in scenario else GROUPS
    measured = []
    for run in series.runs:
        for batch in batches(run.log.operations, warmup, series.duration, count):
            measured.append(curves.Sample(run.log, batch))

    rows = compare(scenario, predicted, measured, confidence)
    if predicted_traffic:
        traffic = []
        for run in series.runs:
            traffic += run.traffic.batches(scenario, series.duration, count)
        rows += traffic_rows(predicted_traffic, traffic, confidence)

    return Report(
        title=scenario["title"],
        rows=rows,
        curves=curve_rows(predicted, measured, series.duration),
        facts=facts(series),
        was_disturbed=series.was_disturbed,
    )


def from_flows(scenario, predicted, series, confidence):
    """Builds a report comparing predicted flow metrics to the flows measured in `series`."""
    measured = []
    for run in series.runs:
        measured += batches(run.flows, warmup_seconds(scenario), series.duration, GROUPS)

    return Report(
        title=scenario["title"],
        rows=flow_rows(predicted, measured, confidence),
        curves=[],
        facts=facts(series),
        was_disturbed=series.was_disturbed,
    )


def curve_rows(predicted, measured, duration):
    """Returns one CSV row per point on each predicted and measured curve."""
    window = curves.visibility_window(predicted)
    rows = []
    for source, samples in [("predicted", predicted), ("measured", measured)]:
        for name, points in named_curves(samples, window, duration):
            rows += [[name, source, *map(curve_cell, point)] for point in points]
    return rows


def curve_cell(number):
    return "" if number is None else f"{number:.6g}"


def named_curves(samples, window, duration):
    """Yields (name, points) for each curve that has data."""
    if window:
        yield "t_visibility", curves.visibility(samples, window)

    operations = [operation for sample in samples for operation in sample.operations]
    distributions = {
        "read_latency": metrics.latencies("read", operations),
        "write_latency": metrics.latencies("write", operations),
        "staleness_age": metrics.staleness_ages(operations),
    }
    for name, times in distributions.items():
        if times:
            yield name, curves.cumulative(times)

    yield "stale_reads", curves.timeline(samples, duration, is_stale)
    yield "answered", curves.timeline(samples, duration, is_answered)


def packages():
    """Lists the installed Debian package versions for the stores and caches under test."""
    if not shutil.which("dpkg-query"):
        return "unknown"
    result = subprocess.run(
        ["dpkg-query", "-W", "-f", "${Package} ${Version}\n", *PACKAGES],
        capture_output=True,
        text=True,
    )
    return ", ".join(line for line in result.stdout.splitlines() if len(line.split()) == 2)


def mongodb_version():
    """Queries `mongod` for its version, since Debian doesn't package MongoDB."""
    result = subprocess.run(["mongod", "--version"], capture_output=True, text=True)
    return result.stdout.splitlines()[0].removeprefix("db version v")


def facts(series):
    """Collects the metadata needed to audit and reproduce a measurement.

    Scheduling errors are the worst across all runs. Service times come from the first run.
    """
    runs = series.runs
    metadata = {
        "date": time.strftime("%Y-%m-%d"),
        "machine": f"{os.cpu_count()} cores, {platform.system()} {platform.release()}",
        "packages": packages(),
    }
    if shutil.which("mongod"):
        metadata["mongodb"] = mongodb_version()

    metadata["duration"] = f"{series.duration:g} s"
    if len(runs) > 1:
        disturbed = sum(run.was_disturbed for run in runs)
        metadata["runs"] = f"{len(runs)}, of which {disturbed} were disturbed"

    metadata["priority"] = series.priority
    metadata["scheduling error of clients"] = worst_lateness(run.client_lateness for run in runs)
    metadata["scheduling error of relays"] = worst_lateness(run.relay_lateness for run in runs)
    metadata["disturbed"] = "yes" if series.was_disturbed else "no"

    if errors := distinct_errors(runs):
        metadata["errors"] = "; ".join(errors[:5])
    return metadata | runs[0].services


def worst_lateness(lateness):
    """Formats the worst timer lateness `Quantiles`, or returns "" if there are none."""
    worst = clock.worst(lateness)
    if worst is None:
        return ""
    return ", ".join(f"{name} {value * 1e6:.0f} µs" for name, value in worst._asdict().items())


def distinct_errors(runs):
    errors = set()
    for run in runs:
        errors.update(work.error for work in (*run.log.operations, *run.flows) if work.error)
    return sorted(errors)
