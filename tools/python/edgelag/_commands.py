"""The commands `run`, `compare`, `sweep` and `solve`."""

import os
import re
import tempfile
import warnings
from collections.abc import Mapping, Sequence

from ._errors import InputError, ScenarioWarning, error_of
from ._process import call
from ._results import Results, load
from ._toml import to_toml
from ._workers import Executor, Workers

Path = str | os.PathLike[str]
Settings = Mapping[str, object]


def run(
    scenario: Path,
    *,
    set: Settings | None = None,
    until: str | None = None,
    each_trial: bool = False,
    out: Path | None = None,
    threads: int | None = None,
    progress: bool = True,
    options: Sequence[str] = (),
) -> Results:
    """Runs a scenario.

    Args:
        scenario: A file, or "preset:NAME".
        set: Changes by dotted key: `{"trials": 20, "namespace.kv.cache.edge.ttl": "30s"}`. Quantities are texts with a
            unit, durations also `timedelta`. A dict replaces a whole table. `None` removes an optional key.
        until: Adds trials until this precision is reached, such as "2%".
        each_trial: Adds the table `trials`, with the value of each metric in each trial.
        out: The folder for the files of the results. By default they are only in memory.
        threads: By default the number of cores. Results do not depend on it.
        progress: Whether to show the progress in a notebook or on a terminal.
        options: Further options of the command line, such as `["--skip-bad-rows"]`.

    Raises:
        InputError: The scenario or an argument is wrong.
        Error: A file cannot be read or written, or the program was stopped.
    """
    flags = _flags(set, each_trial, threads, until=until)
    return _results("run", [scenario], [*flags, *options], out, progress)


def compare(
    *scenarios: Path,
    on: Sequence[Path] = (),
    set: Settings | None = None,
    until: str | None = None,
    each_trial: bool = False,
    out: Path | None = None,
    threads: int | None = None,
    progress: bool = True,
    options: Sequence[str] = (),
) -> Results:
    """Compares scenarios with the first one, or the variants of one scenario. The differences are in `.comparison`.

    `on` runs the workload of one scenario on presets or files: `on=["workers-kv", "etcd"]`. The other arguments and the
    errors are those of `run`.
    """
    flags = _flags(set, each_trial, threads, until=until)
    flags += [f"--on={os.fspath(system)}" for system in ([on] if isinstance(on, str) else on)]
    return _results("compare", scenarios, [*flags, *options], out, progress)


def sweep(
    scenario: Path,
    sweep: Settings | None = None,
    *,
    set: Settings | None = None,
    until: str | None = None,
    each_trial: bool = False,
    out: Path | None = None,
    threads: int | None = None,
    progress: bool = True,
    options: Sequence[str] = (),
    executor: Executor | None = None,
    tasks: int = 100,
    timeout: float | None = None,
) -> Results:
    """Runs all combinations of values. `.sweep` has the key figures, and `.summary` all estimates.

    Args:
        sweep: Values by dotted key: `{"namespace.kv.cache.edge.ttl": ["1s", "10s"]}`. It replaces the [sweep] table of
            the scenario. Each key becomes a column of the tables, with numbers in seconds, bytes or 1/s.
        out: As for `run`. Finished trials are saved there: after an interruption, the same call resumes.
        executor: Runs the trials: any `concurrent.futures.Executor`, a Dask client, a `RayExecutor`, or an executor of
            submitit. Its workers need the same version of this package. The results do not depend on it.
        threads: With an executor, the threads of each task; by default 1.
        tasks: The greatest number of tasks into which a round of trials is divided. Choose a few per worker.
        timeout: After this many seconds without any answer, unfinished tasks are submitted again, and the first answer
            counts. By default, only tasks that fail are submitted again.

    The other arguments and the errors are those of `run`. `Error` is also raised if a task fails five times.
    """
    workers = _workers(executor, tasks, timeout, threads)
    flags = _flags(_with(set, sweep=sweep), each_trial, None if workers else threads, until=until)
    return _results("sweep", [scenario], [*flags, *options], out, progress, workers)


def solve(
    scenario: Path,
    sweep: Settings | None = None,
    *,
    minimise: str | None = None,
    maximise: str | None = None,
    set: Settings | None = None,
    each_trial: bool = False,
    out: Path | None = None,
    threads: int | None = None,
    progress: bool = True,
    options: Sequence[str] = (),
    executor: Executor | None = None,
    tasks: int = 100,
    timeout: float | None = None,
) -> Results:
    """Finds the best point of a sweep that meets all goals. It is `.best`; `.solve` has a row for each point.

    `minimise` or `maximise` names a metric as goals do, such as 'latency{op="read"}.p99', and replaces the [solve] table
    of the scenario. The other arguments and the errors are those of `sweep`.
    """
    senses = {"minimise": minimise, "maximise": maximise}
    objective = {sense: metric for sense, metric in senses.items() if metric is not None}
    workers = _workers(executor, tasks, timeout, threads)
    flags = _flags(_with(set, sweep=sweep, solve=objective or None), each_trial, None if workers else threads)
    return _results("solve", [scenario], [*flags, *options], out, progress, workers)


def _with(settings: Settings | None, **tables: Settings | None) -> Settings:
    """The tables come first, so that the settings can change them."""
    return {**{name: table for name, table in tables.items() if table is not None}, **(settings or {})}


def _flags(settings: Settings | None, each_trial: bool, threads: int | None, until: str | None = None) -> list[str]:
    flags = [f"--set={key}={to_toml(value)}" for key, value in (settings or {}).items()]
    flags += [f"--{name}={value}" for name, value in [("threads", threads), ("until", until)] if value is not None]
    return flags + ["--each-trial"] * each_trial


def _workers(executor: Executor | None, tasks: int, timeout: float | None, threads: int | None) -> Workers | None:
    if tasks < 1 or (timeout is not None and not timeout > 0):
        raise InputError("tasks and timeout must be positive")
    return None if executor is None else Workers(executor, tasks, timeout, [f"--threads={threads or 1}"])


def _results(
    command: str,
    scenarios: Sequence[Path],
    flags: list[str],
    out: Path | None,
    progress: bool,
    workers: Workers | None = None,
) -> Results:
    paths = [os.fspath(scenario) for scenario in scenarios]
    if "-" in paths:
        raise InputError("a scenario must be a file or a preset, not standard input")
    with tempfile.TemporaryDirectory(prefix="edgelag-") as temporary:
        folder = temporary if out is None else os.fspath(out)
        flags = ["--color=never", f"--out={folder}", *flags] + ["--executor"] * (workers is not None)
        exit_code, messages = call([command, *flags, "--", *paths], workers, progress)
        if exit_code not in (0, 1, 3):
            raise error_of(exit_code, messages)
        results = load(folder)
    results.exit_code = exit_code
    # Indented lines continue a message. Notes say what a setting does not change, so they are warnings, too.
    for message in re.findall(r"^(?:warning|note): (.*(?:\n .*)*)", messages, re.M):
        warnings.warn(message, ScenarioWarning, stacklevel=3)
    return results
