"""Simulate how stale and how slow the reads of a geo-distributed key-value store are.

    import edgelag, pandas
    results = edgelag.run("scenarios/quickstart.toml", set={"trials": 20})
    print(results.answer)
    summary = pandas.DataFrame(results.summary)

`run` calls the program `edgelag`, which is part of this package, and reads the files that it
writes.
"""

from typing import TYPE_CHECKING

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

# The functions that `run` has replaced, with the arguments that now do their work.
_REPLACED = {"compare": "on=[…]", "sweep": "vary={…}", "solve": "vary={…}, minimise=…"}

# Type checkers would take every name for an attribute of a module that has this function.
if not TYPE_CHECKING:

    def __getattr__(name):
        if name in _REPLACED:
            raise AttributeError(f"edgelag.{name} is now edgelag.run(scenario, {_REPLACED[name]})")
        raise AttributeError(f"module 'edgelag' has no attribute {name!r}")
