"""What edgelag predicts: the operations of simulated trials, in the form of measured ones."""

import csv
import pathlib
import subprocess
import tempfile

from . import scenarios
from .failover import promotes
from .operations import Log, Operation
from .traffic import CacheMetric


def trials(edgelag, scenario, settings, count):
    """Simulates the trials of a scenario. `settings` override its values."""
    settings = {**settings, "trials": count}
    logs = [trial(edgelag, scenario, settings, number) for number in range(count)]
    if promotes(scenarios.load(scenario)):
        for log, share in zip(logs, lost_writes(edgelag, scenario, settings), strict=True):
            log.lost_writes = share
    return logs


def lost_writes(edgelag, scenario, settings):
    """The share of lost writes in each trial.

    This is edgelag's own metric: exported operations do not show it.
    """
    shares = []
    for row in each_trial(edgelag, scenario, settings):
        if row["metric"] == "lost_writes" and row["phase"] == "*":
            shares.append(float(row["value"]))
    return shares


def traffic(edgelag, scenario, settings, count):
    """For each trial, edgelag's own value of each `CacheMetric` that is a rate of all reads."""
    values = [{} for _ in range(count)]
    for row in each_trial(edgelag, scenario, {**settings, "trials": count}):
        is_rate_of_reads = row["op"] == "read" and row["stat"] == "rate"
        if is_rate_of_reads and row["location"] == "*" and row["value"]:
            metric_key = CacheMetric(row["metric"], row["phase"])
            values[int(row["trial"])][metric_key] = float(row["value"])
    return values


def flows(edgelag, scenario, settings, count):
    """edgelag's value in each trial, by client with steps, and then by metric and statistic."""
    by_client = {}
    for row in each_trial(edgelag, scenario, {**settings, "trials": count}):
        table, _, client = row["namespace"].partition(".")
        is_total = row["location"] == "*" and row["phase"] == "*"
        if table == "client" and is_total and row["value"]:
            of_client = by_client.setdefault(client, {})
            values = of_client.setdefault((row["metric"], row["stat"]), [])
            values.append(float(row["value"]))
    return by_client


def each_trial(edgelag, scenario, settings):
    """The rows of edgelag's table with the values of each trial."""
    with tempfile.TemporaryDirectory() as folder:
        command = [edgelag, "run", scenario, "--each-trial", "--quiet", "--out", folder]
        subprocess.run([*command, *overrides(settings)], check=True)
        return list(csv.DictReader(pathlib.Path(folder, "trials.csv").read_text().splitlines()))


def trial(edgelag, scenario, settings, number):
    """The operations of one trial.

    edgelag exports the ends of writes either as answers or as commits, in the same order, so two
    exports together have both.
    """
    answers = export(edgelag, scenario, settings, number, "return")
    commits = export(edgelag, scenario, settings, number, "commit")
    attempts = [operation(answer, commit) for answer, commit in zip(answers, commits, strict=True)]

    clients = scenarios.as_written(scenario)["client"]
    in_parts = {name for name, client in clients.items() if client.keys() & {"retries", "updates"}}
    return Log(joined(attempts, in_parts))


def joined(attempts, in_parts):
    """The operations to which attempts belong: the last attempt, with the start of the first.

    edgelag exports each attempt by itself, and so the get and the put of an update. The populations
    `in_parts` have no sessions, so each of their clients has one operation.
    """
    operations = {}
    for number, attempt in enumerate(sorted(attempts, key=lambda attempt: attempt.start)):
        population = attempt.client.partition("/")[0]
        identity = attempt.client if population in in_parts else number
        if identity in operations:
            attempt.start = operations[identity].start
        operations[identity] = attempt
    return operations.values()


def export(edgelag, scenario, settings, number, write_end, *options):
    """The rows of the history of one trial."""
    command = [edgelag, "history", "export", scenario, f"--trial={number}"]
    command += [f"--write-end={write_end}", *options, *overrides(settings)]
    history = subprocess.check_output(command, text=True)
    return csv.DictReader(history.splitlines())


def overrides(settings):
    """The options of edgelag that change these settings."""
    return [f"--set={key}={value}" for key, value in settings.items()]


def operation(answer, commit):
    """One line of both exports as an operation."""
    has_version = answer["version"] != ""
    kind = "read" if answer["op"] == "read" else "write"
    return Operation(
        client=answer["client"],
        kind=kind,
        key=int(answer["key"].split("/")[1]),
        start=int(answer["start_ns"]) / 1e9,
        end=int(answer["end_ns"]) / 1e9 if answer["end_ns"] else None,
        answered=answer["ok"] == "ok",
        version=int(answer["version"]) if has_version else None,
        committed=int(commit["end_ns"]) / 1e9 if kind == "write" and commit["ok"] == "ok" else None,
    )
