"""Wraps `edgelag run` as a Python function."""

import os
import re
import tempfile
import warnings
from collections.abc import Iterable, Mapping, Sequence

from ._errors import InputError, ScenarioWarning, exit_error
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
    """Runs a scenario, with one case per combination of system, variant, and swept value.

    Args:
        scenarios: File paths or "preset:NAME". Pass several to compare them.
        on: Presets or files to run the workload on: `["workers-kv", "etcd"]`.
        regions: Replica locations for every system: `["FRA", "IAD"]`.
        vary: Values to sweep, by key: `{"ttl": ["1s", "10s"]}`. Runs every combination. With a
            single system, each key adds a table column named after its full path, with values in
            seconds, bytes, or 1/s.
        require: Thresholds to add to the scenario, such as `["staleness.max < 5s"]`.
        minimize: The objective. A metric, such as "cost", selects the best passing case. A setting,
            such as "concurrency", searches for the lowest passing value (see `Results.solved`).
        maximize: Like `minimize`, but seeks the highest value, for example of "hit_ratio" or "ttl".
        show: The metrics to show first in the summary, such as `["stale_rate", "cost"]`.
        set: Overrides by key: `{"trials": 20, "ttl": "30s"}`. A key can be shortened to any unique
            suffix. Quantities are strings with a unit; durations also accept `timedelta`. A dict
            replaces a whole table. `None` removes an optional key.
        effort: Scales the default budget of about 20 CPU seconds per case.
        each_trial: Whether to include the `trials` table of per-trial metrics.
        out: The output directory. Finished trials are checkpointed here, so repeating an
            interrupted call resumes the run. By default, results are kept only in memory.
        threads: The thread count (default: one per core), or threads per task with an executor
            (default: 1). Doesn't affect the results.
        progress: Whether to display progress in a notebook or terminal.
        options: Extra command-line flags, such as `["--skip-bad-rows"]`.
        executor: Where to run trials: any `concurrent.futures.Executor`, a Dask client, a
            `RayExecutor`, or a submitit executor. Workers must have the same version of this
            package. Doesn't affect the results.
        tasks: The maximum number of tasks per round of trials. Use a few per worker.
        timeout: Seconds to wait for any response before resubmitting unfinished tasks. The first
            response for each task wins. By default, only failed tasks are retried.

    Raises:
        InputError: The scenario or an argument is invalid.
        Error: File I/O failed, the subprocess was terminated, or a task failed five times.
    """
    workers = _make_workers(executor, tasks, timeout, threads)

    flags = [f"--on={system}" for system in _string_list(on)]
    flags += [f"--regions={region}" for region in _string_list(regions)]
    flags += [f"--vary={key}={_format_sweep(values)}" for key, values in (vary or {}).items()]
    flags += [f"--require={threshold}" for threshold in _string_list(require)]
    flags += [f"--show={metric}" for metric in _string_list(show)]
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

    return _run_and_load(scenarios, [*flags, *options], out, progress, workers)


def _string_list(values: Path | Iterable[Path]) -> list[str]:
    """Normalizes one or more values to a list, treating a bare string as a single value."""
    if isinstance(values, (str, os.PathLike)):
        return [os.fspath(values)]
    return [os.fspath(value) for value in values]


def _format_sweep(values: object) -> str:
    """Formats a `--vary` value as an unbracketed list or an inline table, such as a range."""
    text = to_toml(values)
    return text[1:-1] if text.startswith("[") else text


def _make_workers(
    executor: Executor | None, tasks: int, timeout: float | None, threads: int | None
) -> Workers | None:
    """Validates the task options and wraps `executor`. Returns None for a local run."""
    # Unlike `timeout <= 0`, `not timeout > 0` rejects NaN.
    if tasks < 1 or (timeout is not None and not timeout > 0):
        raise InputError("tasks and timeout must be positive")

    if executor is None:
        return None
    return Workers(executor, tasks, timeout, options=[f"--threads={threads or 1}"])


def _run_and_load(
    scenarios: Sequence[Path],
    flags: list[str],
    out: Path | None,
    progress: bool,
    workers: Workers | None,
) -> Results:
    """Runs the binary, loads the results, and reissues CLI warnings as `ScenarioWarning`."""
    paths = _string_list(scenarios)
    if "-" in paths:
        raise InputError("a scenario must be a file or a preset, not standard input")

    with tempfile.TemporaryDirectory(prefix="edgelag-") as temp_dir:
        out_dir = temp_dir if out is None else os.fspath(out)
        arguments = ["run", "--color=never", f"--out={out_dir}", *flags, "--", *paths]
        exit_code, messages = call(arguments, workers, progress)
        if exit_code not in EXIT_CODES_WITH_RESULTS:
            raise exit_error(exit_code, messages)
        results = load(out_dir)
    results.exit_code = exit_code

    # Treat notes as warnings because they flag what a setting doesn't affect. Indented lines are
    # continuation lines.
    for message in re.findall(r"^(?:warning|note): (.*(?:\n .*)*)", messages, re.M):
        warnings.warn(message, ScenarioWarning, stacklevel=3)
    return results
