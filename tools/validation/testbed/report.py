"""The tables of a comparison."""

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
from .scenarios import warmup_of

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
# From shares, seconds and rates to the units of the table.
FACTORS = {"%": 100, "ms": 1000, "s": 1, "/s": 1, "per flow": 1, "requests": 1}
CURVE_COLUMNS = ["curve", "source", "time_s", "share", "standard_error"]


@dataclasses.dataclass
class Report:
    title: str
    rows: list
    curves: list  # rows with the CURVE_COLUMNS
    facts: dict  # what is needed to check the run and to repeat it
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

    def write(self, folder):
        folder.mkdir(parents=True, exist_ok=True)
        write_csv(folder / "comparison.csv", self.table())
        if self.curves:
            write_csv(folder / "curves.csv", [CURVE_COLUMNS, *self.curves])

        text = json.dumps(self.facts, indent=2, ensure_ascii=False)
        (folder / "run.json").write_text(text + "\n")


def write_csv(path, rows):
    with open(path, "w", newline="") as file:
        csv.writer(file, lineterminator="\n").writerows(rows)


def cells(row):
    """One line of the table. The columns `±` are half widths of 95 % intervals."""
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


def of_operations(scenario, logs, series, confidence, predicted_traffic=None):
    """Compares the logs of predicted trials with a measured `Series`, and traffic if given."""
    warmup = warmup_of(scenario)
    predicted = [curves.Sample(log, log.since(warmup)) for log in logs]

    # With faults, batches would differ, so each run is a single sample.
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


def of_flows(scenario, predicted, series, confidence):
    """Compares predicted flows with the flows of a measured `Series`."""
    measured = []
    for run in series.runs:
        measured += batches(run.flows, warmup_of(scenario), series.duration, GROUPS)

    return Report(
        title=scenario["title"],
        rows=flow_rows(predicted, measured, confidence),
        curves=[],
        facts=facts(series),
        was_disturbed=series.was_disturbed,
    )


def curve_rows(predicted, measured, duration):
    """The points of all predicted and measured curves."""
    window = curves.visibility_window(predicted)
    rows = []
    for source, samples in [("predicted", predicted), ("measured", measured)]:
        for name, points in curves_of(samples, window, duration):
            rows += [[name, source, *map(curve_cell, point)] for point in points]
    return rows


def curve_cell(number):
    return "" if number is None else f"{number:.6g}"


def curves_of(samples, window, duration):
    """The names and points of the curves for which there are operations."""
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
    """The installed Debian packages of stores and caches, with their versions."""
    if not shutil.which("dpkg-query"):
        return "unknown"
    found = subprocess.run(
        ["dpkg-query", "-W", "-f", "${Package} ${Version}\n", *PACKAGES],
        capture_output=True,
        text=True,
    )
    return ", ".join(line for line in found.stdout.splitlines() if len(line.split()) == 2)


def mongodb():
    """The version of MongoDB, which is no package of Debian."""
    found = subprocess.run(["mongod", "--version"], capture_output=True, text=True)
    return found.stdout.splitlines()[0].removeprefix("db version v")


def facts(series):
    """What is needed to check a measurement and to repeat it.

    Of several runs, the scheduling errors are the largest ones, and the service times those of the
    first run.
    """
    runs = series.runs
    found = {
        "date": time.strftime("%Y-%m-%d"),
        "machine": f"{os.cpu_count()} cores, {platform.system()} {platform.release()}",
        "packages": packages(),
    }
    if shutil.which("mongod"):
        found["mongodb"] = mongodb()

    found["duration"] = f"{series.duration:g} s"
    if len(runs) > 1:
        disturbed = sum(run.was_disturbed for run in runs)
        found["runs"] = f"{len(runs)}, of which {disturbed} were disturbed"

    found["priority"] = series.priority
    found["scheduling error of clients"] = worst_lateness(run.client_lateness for run in runs)
    found["scheduling error of relays"] = worst_lateness(run.relay_lateness for run in runs)
    found["disturbed"] = "yes" if series.was_disturbed else "no"

    if errors := errors_of(runs):
        found["errors"] = "; ".join(errors[:5])
    return found | runs[0].services


def worst_lateness(lateness):
    """The largest of several `Quantiles` as text; empty if there are none."""
    worst = clock.worst(lateness)
    if worst is None:
        return ""
    return ", ".join(f"{name} {value * 1e6:.0f} µs" for name, value in worst._asdict().items())


def errors_of(runs):
    """The distinct errors of operations and flows."""
    errors = set()
    for run in runs:
        errors.update(work.error for work in (*run.log.operations, *run.flows) if work.error)
    return sorted(errors)
