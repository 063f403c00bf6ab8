"""The command `run`."""

import os
import re
import tempfile
import warnings
from collections.abc import Iterable, Mapping, Sequence

from ._errors import InputError, ScenarioWarning, error_of
from ._process import call
from ._results import Results, load
from ._toml import to_toml
from ._workers import Executor, Workers

Path = str | os.PathLike[str]
Settings = Mapping[str, object]

# Pass, fail, and inconclusive.
EXIT_CODES_WITH_RESULTS = (0, 1, 3)


def run(
    *scenarios: Path,
    on: Path | Iterable[Path] = (),
    regions: str | Iterable[str] = (),
    vary: Settings | None = None,
    require: str | Iterable[str] = (),
    minimize: str | None = None,
    maximize: str | None = None,
    show: str | Iterable[str] = (),
    set: Settings | None = None,
    effort: float | None = None,
    each_trial: bool = False,
    out: Path | None = None,
    threads: int | None = None,
    progress: bool = True,
    options: Sequence[str] = (),
    executor: Executor | None = None,
    tasks: int = 100,
    timeout: float | None = None,
) -> Results:
    """Runs a scenario: its one case, or one for each system, variant and value.

    Args:
        scenarios: Files, or "preset:NAME". Several scenarios are compared.
        on: Runs the workload on these presets or files: `["workers-kv", "etcd"]`.
        regions: Puts every system's replicas in these locations: `["FRA", "IAD"]`.
        vary: Values by key: `{"ttl": ["1s", "10s"]}`. All combinations run. With one system, each
            key becomes a column of the tables, under its full path, with numbers in seconds, bytes
            or 1/s.
        require: Thresholds, such as `["staleness.max < 5s"]`. They add to those of the scenario.
        minimize: A metric, such as "cost", by which to choose among the cases that pass; or a
            setting, such as "concurrency", whose lowest passing value is then in `solved`.
        maximize: Like `minimize`, but for the highest value, such as "hit_ratio" or "ttl".
        show: The metrics to show first in the summary, such as `["stale_rate", "cost"]`.
        set: Overrides by key: `{"trials": 20, "ttl": "30s"}`. A key can be shortened to any unique
            suffix. Quantities are strings with a unit; durations also accept `timedelta`. A dict
            replaces a whole table. `None` removes an optional key.
        effort: Multiplies the budget, which is about 20 CPU seconds per case.
        each_trial: Adds the table `trials`, with the value of each metric in each trial.
        out: The output folder. By default, results are kept only in memory. Finished
            trials are saved in `out`: after an interruption, the same call resumes.
        threads: Defaults to the number of cores. With an executor, threads per task (default 1).
            Results do not depend on it.
        progress: Whether to show the progress in a notebook or on a terminal.
        options: Extra command-line flags, such as `["--skip-bad-rows"]`.
        executor: Runs the trials: any `concurrent.futures.Executor`, a Dask client, a
            `RayExecutor`, or a submitit executor. Its workers need the same version of this
            package. The results do not depend on it.
        tasks: The maximum number of tasks per round of trials. Use a few per worker.
        timeout: After this many seconds without a response, unfinished tasks are submitted again,
            and the first response wins. By default, only failed tasks are retried.

    Raises:
        InputError: The scenario or an argument is invalid.
        Error: A file cannot be read or written, the program was stopped, or a task has failed five
            times.
    """
    workers = _workers(executor, tasks, timeout, threads)

    flags = [f"--on={system}" for system in _texts(on)]
    flags += [f"--regions={place}" for place in _texts(regions)]
    flags += [f"--vary={key}={_values(values)}" for key, values in (vary or {}).items()]
    flags += [f"--require={threshold}" for threshold in _texts(require)]
    flags += [f"--show={metric}" for metric in _texts(show)]
    flags += [f"--set={key}={to_toml(value)}" for key, value in (set or {}).items()]

    optional = {
        "minimize": minimize,
        "maximize": maximize,
        "effort": effort,
        "threads": None if workers else threads,
    }
    flags += [f"--{name}={value}" for name, value in optional.items() if value is not None]
    if each_trial:
        flags.append("--each-trial")
    if workers:
        flags.append("--executor")

    return _results(scenarios, [*flags, *options], out, progress, workers)


def _texts(values: Path | Iterable[Path]) -> list[str]:
    """One value or several as a list. A single text is one value, not a sequence of letters."""
    if isinstance(values, (str, os.PathLike)):
        return [os.fspath(values)]
    return [os.fspath(value) for value in values]


def _values(values: object) -> str:
    """The values of `--vary`: a list without its brackets, or a table such as a range."""
    text = to_toml(values)
    return text[1:-1] if text.startswith("[") else text


def _workers(
    executor: Executor | None, tasks: int, timeout: float | None, threads: int | None
) -> Workers | None:
    """The workers of the executor, if there is one."""
    # `not timeout > 0` also refuses NaN.
    if tasks < 1 or (timeout is not None and not timeout > 0):
        raise InputError("tasks and timeout must be positive")

    if executor is None:
        return None
    return Workers(executor, tasks, timeout, options=[f"--threads={threads or 1}"])


def _results(
    scenarios: Sequence[Path],
    flags: list[str],
    out: Path | None,
    progress: bool,
    workers: Workers | None,
) -> Results:
    """Calls the program and loads its results. Its warnings become warnings of Python."""
    paths = _texts(scenarios)
    if "-" in paths:
        raise InputError("a scenario must be a file or a preset, not standard input")

    with tempfile.TemporaryDirectory(prefix="edgelag-") as temporary:
        folder = temporary if out is None else os.fspath(out)
        arguments = ["run", "--color=never", f"--out={folder}", *flags, "--", *paths]
        exit_code, messages = call(arguments, workers, progress)
        if exit_code not in EXIT_CODES_WITH_RESULTS:
            raise error_of(exit_code, messages)
        results = load(folder)
    results.exit_code = exit_code

    # Indented lines continue a message. Notes say what a setting does not change, so they are
    # warnings, too.
    for message in re.findall(r"^(?:warning|note): (.*(?:\n .*)*)", messages, re.M):
        warnings.warn(message, ScenarioWarning, stacklevel=3)
    return results
