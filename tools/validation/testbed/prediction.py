"""What edgelag predicts: the operations of simulated trials, in the same form as measured ones."""

import csv
import pathlib
import subprocess
import tempfile
import typing

import tomllib

from .failover import promotes
from .operations import Log, Operation
from .traffic import Figure


def trials(edgelag, scenario, settings, count):
    """Simulates the trials of a scenario. `settings` override its values."""
    settings = {**settings, "trials": count}
    logs = [trial(edgelag, scenario, settings, number) for number in range(count)]
    if promotes(tomllib.loads(scenario.read_text())):
        for log, share in zip(logs, lost_writes(edgelag, scenario, settings), strict=True):
            log.lost_writes = share
    return logs


def lost_writes(edgelag, scenario, settings):
    """The share of lost writes in each trial. This is edgelag's own figure: exported operations do not show it."""
    rows = each_trial(edgelag, scenario, settings)
    return [
        float(row["value"]) for row in rows if (row["metric"], row["phase"]) == ("lost_writes", "*")
    ]


def traffic(edgelag, scenario, settings, count):
    """For each trial, edgelag's own value of each `Figure` that is a rate of reads at all locations."""
    figures = [{} for _ in range(count)]
    for row in each_trial(edgelag, scenario, {**settings, "trials": count}):
        if (row["location"], row["op"], row["stat"]) == ("*", "read", "rate") and row["value"]:
            figures[int(row["trial"])][Figure(row["metric"], row["phase"])] = float(row["value"])
    return figures


class PredictedFlows(typing.NamedTuple):
    figures: dict  # by client, then by metric and statistic: the value of each trial
    longest: dict  # by client and "keep" or "further_wait": the longest time that a flow needed in any trial


def flows(edgelag, scenario, settings, count):
    """edgelag's own figures of the flows of each client."""
    rows, points = tables(
        edgelag, scenario, {**settings, "trials": count}, "trials.csv", "flow_times.csv"
    )
    figures = {}
    for row in rows:
        table, _, client = row["namespace"].partition(".")
        if (table, row["location"], row["phase"]) == ("client", "*", "*") and row["value"]:
            figures.setdefault(client, {}).setdefault((row["metric"], row["stat"]), []).append(
                float(row["value"])
            )
    # Each curve ends at the longest time.
    return PredictedFlows(
        figures, {(point["client"], point["time"]): float(point["t_s"]) for point in points}
    )


def each_trial(edgelag, scenario, settings):
    """The rows of edgelag's table with the figures of each trial."""
    [rows] = tables(edgelag, scenario, settings, "trials.csv")
    return rows


def tables(edgelag, scenario, settings, *names):
    """The rows of each of these tables of one run. edgelag writes no table without rows."""
    with tempfile.TemporaryDirectory() as folder:
        command = [edgelag, "run", scenario, "--each-trial", "--quiet", "--out", folder]
        subprocess.run([*command, *overrides(settings)], check=True)
        paths = (pathlib.Path(folder, name) for name in names)
        return [
            csv.DictReader(path.read_text().splitlines() if path.exists() else []) for path in paths
        ]


def trial(edgelag, scenario, settings, number):
    """The operations of one trial. edgelag exports the ends of writes either as answers or as commits, in the same
    order, so two exports together have both."""
    answers, commits = (
        export(edgelag, scenario, settings, number, write_end) for write_end in ("return", "commit")
    )
    attempts = (operation(answer, commit) for answer, commit in zip(answers, commits, strict=True))
    with open(scenario, "rb") as file:
        retrying = {
            name for name, client in tomllib.load(file)["client"].items() if "retries" in client
        }
    return Log(joined(attempts, retrying))


def joined(attempts, retrying):
    """The operations to which attempts belong. edgelag exports each attempt by itself. Clients that retry have no
    sessions, so each client has one operation."""
    operations = {}
    for last in sorted(attempts, key=lambda attempt: attempt.start):
        key = last.client if last.client.split("/")[0] in retrying else len(operations)
        if key in operations:
            last.start = operations[key].start
        operations[key] = last
    return operations.values()


def export(edgelag, scenario, settings, number, write_end, *options):
    command = [
        edgelag,
        "history",
        "export",
        scenario,
        "--trial",
        str(number),
        "--write-end",
        write_end,
    ]
    done = subprocess.run(
        [*command, *options, *overrides(settings)], check=True, stdout=subprocess.PIPE, text=True
    )
    return csv.DictReader(done.stdout.splitlines())


def overrides(settings):
    """The options of edgelag that change these settings."""
    return [option for key, value in settings.items() for option in ("--set", f"{key}={value}")]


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
