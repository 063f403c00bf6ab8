"""Tables and charts of a comparison."""

import csv
import dataclasses
import json
import os
import platform
import shutil
import subprocess
import time

from . import charts, curves, metrics
from .comparison import compare
from .estimates import GROUPS, STUDENT, batches
from .units import seconds

PACKAGES = "redis-server postgresql-[0-9][0-9] mariadb-server etcd-server nats-server memcached nginx varnish".split()

COLUMNS = ["metric", "unit", "predicted", "±", "measured", "±", "difference", "allowed", "verdict"]


@dataclasses.dataclass
class Report:
    title: str
    rows: list
    charts: dict    # file names with SVG
    facts: dict     # what is needed to judge the run and to repeat it
    was_disturbed: bool

    @property
    def agrees(self):
        return all(row.agrees for row in self.rows)

    def print(self):
        lines = [COLUMNS, *map(cells, self.rows)]
        widths = [max(map(len, column)) for column in zip(*lines)]
        print(f"\n{self.title}")
        for metric, *others in lines:
            print(metric.ljust(widths[0]), *(cell.rjust(width) for cell, width in zip(others, widths[1:])), sep="  ")
        for name, value in self.facts.items():
            print(f"{name}: {value}")

    def write(self, folder):
        folder.mkdir(parents=True, exist_ok=True)
        with open(folder / "comparison.csv", "w", newline="") as file:
            csv.writer(file, lineterminator="\n").writerows([COLUMNS, *map(cells, self.rows)])
        (folder / "run.json").write_text(json.dumps(self.facts, indent=2, ensure_ascii=False) + "\n")
        for name, chart in self.charts.items():
            (folder / name).write_text(chart)


def cells(row):
    """One line of the table. The columns `±` are half widths of 95 % intervals."""
    factor = 100 if row.unit == "%" else 1000
    numbers = [
        row.predicted.value, STUDENT[0.95] * row.predicted.standard_error,
        row.measured.value, STUDENT[0.95] * row.measured.standard_error,
        row.difference, row.allowed]
    verdict = "agrees" if row.agrees else "DIFFERS"
    return [row.metric, row.unit, *(f"{number * factor:.2f}" for number in numbers), verdict]


def create(scenario, predicted, measurement, duration, priority, confidence):
    """Compares the logs of predicted trials with a measured one."""
    warmup = seconds(scenario.get("warmup", "0s"))
    predicted = [curves.Sample(log, log.since(warmup)) for log in predicted]
    # With faults, batches would differ, so the measurement is a single sample.
    parts = batches(measurement.log.since(warmup), warmup, duration, 1 if "fault" in scenario else GROUPS)
    measured = [curves.Sample(measurement.log, part) for part in parts]
    return Report(
        title=scenario["title"],
        rows=compare(scenario, predicted, measured, confidence),
        charts=draw(predicted, measured, duration),
        facts=facts(measurement, duration, priority),
        was_disturbed=measurement.was_disturbed)


def draw(predicted, measured, duration):
    """All charts for which there are operations, by file name."""
    drawn = {}
    if window := curves.visibility_window(predicted):
        drawn["t-visibility.svg"] = charts.chart(
            "Reads that return a version or a newer one", "time since the commit of the version",
            *(list(curves.visibility(samples, window)) for samples in (predicted, measured)))
    for name, subject, times in [
        ("read-latency.svg", "Reads answered within a time", metrics.latencies("read")),
        ("write-latency.svg", "Writes answered within a time", metrics.latencies("write")),
        ("staleness-age.svg", "Stale reads up to an age of staleness", metrics.staleness_ages),
    ]:
        values = [[time for part in samples for time in times(part.operations)] for samples in (predicted, measured)]
        if all(values):
            drawn[name] = charts.chart(subject, "time", *map(curves.cumulative, values), finding=charts.medians)
    for name, subject, count in [
        ("stale-reads.svg", "Stale reads by time of the trial", curves.is_stale),
        ("answers.svg", "Answered operations by time of the trial", curves.is_answered),
    ]:
        drawn[name] = charts.chart(
            subject, "time", *(list(curves.timeline(samples, duration, count)) for samples in (predicted, measured)))
    return drawn


def packages():
    """The installed Debian packages of stores and caches, with their versions."""
    if not shutil.which("dpkg-query"):
        return "unknown"
    found = subprocess.run(["dpkg-query", "-W", "-f", "${Package} ${Version}\n", *PACKAGES], capture_output=True, text=True)
    return ", ".join(line for line in found.stdout.splitlines() if len(line.split()) == 2)


def facts(measurement, duration, priority):
    def microseconds(lateness):
        return ", ".join(f"{name} {value * 1e6:.0f} µs" for name, value in zip(("median", "p99", "max"), lateness))

    errors = sorted({operation.error for operation in measurement.log.operations if operation.error})
    return {
        "date": time.strftime("%Y-%m-%d"),
        "machine": f"{os.cpu_count()} cores, {platform.system()} {platform.release()}",
        "packages": packages(),
        "duration": f"{duration:g} s",
        "priority": priority,
        "scheduling error of clients": microseconds(measurement.client_lateness),
        "scheduling error of relays": microseconds(measurement.relay_lateness),
        "disturbed": "yes" if measurement.was_disturbed else "no",
        **({"errors": "; ".join(errors[:5])} if errors else {}),
        **measurement.services,
    }
