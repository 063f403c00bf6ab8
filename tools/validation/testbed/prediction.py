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
            # With a scheduled fault, the value is a count, and `n` is the number of commits.
            shares.append(float(row["value"]) / int(row["n"]))
    return shares


def traffic(edgelag, scenario, settings, count):
    """Returns edgelag's value of each `CacheMetric`, for each trial."""
    rows = [[] for _ in range(count)]
    for row in each_trial(edgelag, scenario, {**settings, "trials": count}):
        if row["location"] == "*" and row["value"]:
            rows[int(row["trial"])].append(row)
    return [cache_metrics(trial_rows) for trial_rows in rows]


def cache_metrics(rows):
    """Pools one trial's rows over the periods that the testbed measures.

    The testbed counts hits in the first tier over the whole trial, and its "after" includes the
    recovery.
    """
    tiers = [row for row in rows if row["metric"] == "hit_ratio" and row["op"] != "read"]
    first_tier = [row for row in tiers if row["op"] == tiers[0]["op"]]
    hits = sum(float(row["value"]) * int(row["n"]) for row in first_tier)
    values = {CacheMetric("hit_ratio", "*"): hits / sum(int(row["n"]) for row in first_tier)}

    by_phase = {}
    for row in rows:
        if row["metric"] == "origin_requests":
            phase = "after" if row["phase"] == "recovery" else row["phase"]
            by_phase.setdefault(phase, []).append((int(row["n"]), float(row["value"])))

    for phase, parts in by_phase.items():
        requests = sum(count for count, _ in parts)
        seconds = sum(count / rate for count, rate in parts if count)
        values[CacheMetric("origin_requests", phase)] = requests / seconds if requests else 0.0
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
