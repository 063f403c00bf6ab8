"""The tables of a comparison."""

import csv
import dataclasses
import json
import os
import platform
import shutil
import subprocess
import time

from . import curves, metrics
from .comparison import compare, traffic_rows
from .estimates import GROUPS, STUDENT, batches
from .flow_metrics import flow_rows
from .units import seconds

PACKAGES = [
    "redis-server",
    "postgresql-[0-9][0-9]",
    "mariadb-server",
    "etcd-server",
    "nats-server",
    "memcached",
    "nginx",
    "varnish",
    "libcaffeine-java",
    "openjdk-*-jdk-headless",
]

COLUMNS = ["metric", "unit", "predicted", "±", "measured", "±", "difference", "allowed", "verdict"]
# From shares, seconds and rates to the units of the table.
FACTORS = {"%": 100, "ms": 1000, "s": 1, "/s": 1, "per flow": 1}
CURVE_COLUMNS = ["curve", "source", "time_s", "share", "standard_error"]


@dataclasses.dataclass
class Report:
    title: str
    rows: list
    curves: list  # rows with the CURVE_COLUMNS
    facts: dict  # what is needed to judge the run and to repeat it
    was_disturbed: bool

    @property
    def agrees(self):
        return all(row.agrees for row in self.rows)

    def print(self):
        lines = [COLUMNS, *map(cells, self.rows)]
        widths = [max(map(len, column)) for column in zip(*lines)]
        print(f"\n{self.title}")
        for metric, *others in lines:
            print(
                metric.ljust(widths[0]),
                *(cell.rjust(width) for cell, width in zip(others, widths[1:])),
                sep="  ",
            )
        for name, value in self.facts.items():
            print(f"{name}: {value}")

    def write(self, folder):
        folder.mkdir(parents=True, exist_ok=True)
        with open(folder / "comparison.csv", "w", newline="") as file:
            csv.writer(file, lineterminator="\n").writerows([COLUMNS, *map(cells, self.rows)])
        (folder / "run.json").write_text(
            json.dumps(self.facts, indent=2, ensure_ascii=False) + "\n"
        )
        if self.curves:
            with open(folder / "curves.csv", "w", newline="") as file:
                csv.writer(file, lineterminator="\n").writerows([CURVE_COLUMNS, *self.curves])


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


def create(
    scenario, predicted, measurements, duration, priority, confidence, predicted_traffic=None
):
    """Compares the logs of predicted trials with one or more measured runs; also their traffic, if it is given."""
    warmup = seconds(scenario.get("warmup", "0s"))
    predicted = [curves.Sample(log, log.since(warmup)) for log in predicted]
    # With faults, batches would differ, so each run is a single sample.
    count = 1 if "fault" in scenario else GROUPS
    measured = [
        curves.Sample(run.log, part)
        for run in measurements
        for part in batches(run.log.since(warmup), warmup, duration, count)
    ]
    rows = compare(scenario, predicted, measured, confidence)
    if predicted_traffic:
        traffic = [
            part for run in measurements for part in run.traffic.batches(scenario, duration, count)
        ]
        rows += traffic_rows(predicted_traffic, traffic, confidence)
    return Report(
        title=scenario["title"],
        rows=rows,
        curves=curve_rows(predicted, measured, duration),
        facts=facts(measurements, duration, priority),
        was_disturbed=any(run.was_disturbed for run in measurements),
    )


def of_flows(scenario, predicted, measurements, duration, priority, confidence):
    """Compares `PredictedFlows` with the flows of one or more measured runs."""
    warmup = seconds(scenario.get("warmup", "0s"))
    measured = [
        part for run in measurements for part in batches(run.flows, warmup, duration, GROUPS)
    ]
    return Report(
        title=scenario["title"],
        rows=flow_rows(predicted, measured, confidence),
        curves=[],
        facts=facts(measurements, duration, priority),
        was_disturbed=any(run.was_disturbed for run in measurements),
    )


def curve_rows(predicted, measured, duration):
    """The points of all predicted and measured curves."""
    window = curves.visibility_window(predicted)
    rows = []
    for source, samples in [("predicted", predicted), ("measured", measured)]:
        for name, points in curves_of(samples, window, duration):
            for point in points:
                rows.append(
                    [name, source, *("" if number is None else f"{number:.6g}" for number in point)]
                )
    return rows


def curves_of(samples, window, duration):
    """The names and points of the curves for which there are operations."""
    if window:
        yield "t_visibility", curves.visibility(samples, window)
    for name, times in [
        ("read_latency", metrics.latencies("read")),
        ("write_latency", metrics.latencies("write")),
        ("staleness_age", metrics.staleness_ages),
    ]:
        if values := [time for sample in samples for time in times(sample.operations)]:
            yield name, curves.cumulative(values)
    yield "stale_reads", curves.timeline(samples, duration, curves.is_stale)
    yield "answered", curves.timeline(samples, duration, curves.is_answered)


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


def facts(measurements, duration, priority):
    """Of several runs, the scheduling errors are the largest ones, and the service times those of the first run."""

    def microseconds(runs):
        lateness = map(max, zip(*runs))
        return ", ".join(
            f"{name} {value * 1e6:.0f} µs"
            for name, value in zip(("median", "p99", "max"), lateness)
        )

    errors = sorted(
        {
            work.error
            for run in measurements
            for work in (*run.log.operations, *run.flows)
            if work.error
        }
    )
    disturbed = sum(run.was_disturbed for run in measurements)
    return {
        "date": time.strftime("%Y-%m-%d"),
        "machine": f"{os.cpu_count()} cores, {platform.system()} {platform.release()}",
        "packages": packages(),
        **({"mongodb": mongodb()} if shutil.which("mongod") else {}),
        "duration": f"{duration:g} s",
        **(
            {"runs": f"{len(measurements)}, of which {disturbed} were disturbed"}
            if len(measurements) > 1
            else {}
        ),
        "priority": priority,
        "scheduling error of clients": microseconds(run.client_lateness for run in measurements),
        "scheduling error of relays": microseconds(run.relay_lateness for run in measurements),
        "disturbed": "yes" if disturbed else "no",
        **({"errors": "; ".join(errors[:5])} if errors else {}),
        **measurements[0].services,
    }
