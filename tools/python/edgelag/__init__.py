"""Simulate latency and stale reads in geo-replicated key-value stores.

    import edgelag, pandas
    results = edgelag.run("scenarios/quickstart.toml", set={"trials": 20})
    print(results.headline)
    summary = pandas.DataFrame(results.summary)

`run` calls the bundled `edgelag` binary and reads its output files.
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
