"""Reads the parts of a scenario that several modules need. A scenario is its parsed TOML."""

import tomllib
import typing

from .units import names, seconds


class Period(typing.NamedTuple):
    """In seconds since the start of the trial."""

    start: float
    end: float


def load(path):
    with open(path, "rb") as file:
        return tomllib.load(file)


def refuse_totals(client, name):
    """The testbed applies rates and counts at each location."""
    if len(names(client["at"])) > 1 and not client.get("per_location"):
        raise ValueError(f"the testbed needs per_location = true (client.{name})")


def warmup_of(scenario):
    return seconds(scenario.get("warmup", "0s"))


def duration_of(scenario):
    return seconds(scenario["duration"])


def faults_of(scenario):
    """The tables of all faults."""
    return list(scenario.get("fault", {}).values())


def period(fault):
    start = seconds(fault["start"])
    return Period(start, start + seconds(fault["for"]))


def refuse_unsupported(keys, supported, where):
    """Raises ValueError for keys that the testbed would otherwise ignore."""
    if unknown := set(keys) - supported:
        raise ValueError(f"the testbed does not support {', '.join(sorted(unknown))} {where}")
