"""Runs edgelag and converts its output to the testbed's types, for comparison with measurements."""

import csv
import pathlib
import subprocess
import tempfile

from . import scenarios
from .failover import promotes
from .operations import Log, Operation
from .traffic import CacheMetric


def trials(edgelag, scenario, settings, count):
    """Simulates `count` trials and returns their logs. `settings` override scenario values."""
    settings = {**settings, "trials": count}
    logs = [trial(edgelag, scenario, settings, number) for number in range(count)]
    if promotes(scenarios.load(scenario)):
        for log, fraction in zip(logs, lost_writes(edgelag, scenario, settings), strict=True):
            log.lost_writes = fraction
    return logs


def lost_writes(edgelag, scenario, settings):
    """Returns the fraction of committed writes lost in each trial.

    The exported history doesn't reveal lost writes, so this relies on edgelag's own metric.
    """
    fractions = []
    for row in each_trial(edgelag, scenario, settings):
        if row["metric"] == "lost_writes" and row["phase"] == "*":
            # For a scheduled fault, `value` counts lost writes and `n` counts commits.
            fractions.append(float(row["value"]) / int(row["n"]))
    return fractions


def traffic(edgelag, scenario, settings, count):
    """Returns one dict per trial that maps each `CacheMetric` to its predicted value."""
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
    """Returns predicted flow metrics as `{client: {(metric, statistic): per-trial values}}`."""
    by_client = {}
    for row in each_trial(edgelag, scenario, {**settings, "trials": count}):
        table, _, client = row["namespace"].partition(".")
        is_total = row["location"] == "*" and row["phase"] == "*"
        if table == "client" and is_total and row["value"]:
            client_metrics = by_client.setdefault(client, {})
            values = client_metrics.setdefault((row["metric"], row["stat"]), [])
            values.append(float(row["value"]))
    return by_client


def each_trial(edgelag, scenario, settings):
    """Runs `edgelag run --each-trial` and returns the rows of trials.csv."""
    with tempfile.TemporaryDirectory() as directory:
        command = [edgelag, "run", scenario, "--each-trial", "--quiet", "--out", directory]
        subprocess.run([*command, *overrides(settings)], check=True)
        return list(csv.DictReader(pathlib.Path(directory, "trials.csv").read_text().splitlines()))


def trial(edgelag, scenario, settings, number):
    """Simulates one trial and returns its `Log`.

    An export gives a write's response time or its commit time, but not both. Row order is the same
    either way, so this exports twice and zips the results.
    """
    responses = export(edgelag, scenario, settings, number, "return")
    commits = export(edgelag, scenario, settings, number, "commit")
    attempts = [
        parse_operation(response, commit)
        for response, commit in zip(responses, commits, strict=True)
    ]

    clients = scenarios.load_raw(scenario)["client"]
    multi_attempt = {
        name for name, client in clients.items() if client.keys() & {"retries", "updates"}
    }
    return Log(merge_attempts(attempts, multi_attempt))


def merge_attempts(attempts, multi_attempt):
    """Collapses each operation into its last attempt, backdated to the first attempt's start.

    edgelag exports a row per attempt, and separate rows for an update's get and put. Populations in
    `multi_attempt` have no sessions, so a client ID identifies a single operation.
    """
    operations = {}
    for number, attempt in enumerate(sorted(attempts, key=lambda attempt: attempt.start)):
        population = attempt.client.partition("/")[0]
        identity = attempt.client if population in multi_attempt else number
        if identity in operations:
            attempt.start = operations[identity].start
        operations[identity] = attempt
    return operations.values()


def export(edgelag, scenario, settings, number, write_end, *options):
    """Exports one trial's history and returns its CSV rows."""
    command = [edgelag, "history", "export", scenario, f"--trial={number}"]
    command += [f"--write-end={write_end}", *options, *overrides(settings)]
    history = subprocess.check_output(command, text=True)
    return csv.DictReader(history.splitlines())


def overrides(settings):
    """Formats `settings` as `--set` flags."""
    return [f"--set={key}={value}" for key, value in settings.items()]


def parse_operation(response, commit):
    """Builds an `Operation` from matching rows in the response and commit exports."""
    has_version = response["version"] != ""
    kind = "read" if response["op"] == "read" else "write"
    return Operation(
        client=response["client"],
        kind=kind,
        key=int(response["key"].split("/")[1]),
        start=int(response["start_ns"]) / 1e9,
        end=int(response["end_ns"]) / 1e9 if response["end_ns"] else None,
        answered=response["ok"] == "ok",
        version=int(response["version"]) if has_version else None,
        committed=int(commit["end_ns"]) / 1e9 if kind == "write" and commit["ok"] == "ok" else None,
    )
