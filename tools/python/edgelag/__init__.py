"""Simulate how stale and how slow the reads of a geo-distributed key-value store are.

    import edgelag, pandas
    results = edgelag.run("scenarios/quickstart.toml", set={"trials": 20})
    print(results.answer)
    summary = pandas.DataFrame(results.summary)

`run` calls the program `edgelag`, which is part of this package, and reads the files that it
writes.
"""

from ._commands import run
from ._errors import Error, InputError, ScenarioWarning
from ._ray import RayExecutor
from ._results import Picture, Results, load
from ._table import Table

__all__ = [
    "Error",
    "InputError",
    "Picture",
    "RayExecutor",
    "Results",
    "ScenarioWarning",
    "Table",
    "load",
    "run",
]
