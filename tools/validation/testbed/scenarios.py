"""Reads the parts of a scenario that several modules need. A scenario is its parsed TOML."""

import tomllib
import typing

from .units import names, per_second, seconds

KINDS_OF_RATES = {"reads": "read", "writes": "write", "updates": "write", "deletes": "delete"}


class Period(typing.NamedTuple):
    """In seconds since the start of the trial."""

    start: float
    end: float


def as_written(path):
    with open(path, "rb") as file:
        return tomllib.load(file)


def load(path):
    """The scenario in a file, with its short forms and defaults written out."""
    scenario = as_written(path)

    namespaces = scenario["namespace"]
    for namespace in namespaces.values():
        if isinstance(namespace["keys"], int):
            namespace["keys"] = {"count": namespace["keys"]}

    for client in scenario["client"].values():
        if len(namespaces) == 1 and "steps" not in client:
            client.setdefault("namespace", next(iter(namespaces)))
        expand_rates(client)
    return scenario


def expand_rates(client):
    """Replaces rates such as `reads` with Poisson arrivals and a mix.

    An update is a write to a store that reads the key first by itself.
    """
    rates = {}
    for key, kind in KINDS_OF_RATES.items():
        if key in client:
            rates[kind] = rates.get(kind, 0) + per_second(client.pop(key))

    if rates:
        client["arrivals"] = {"poisson": f"{sum(rates.values())}/s"}
    if set(rates) - {"read"}:
        client["mix"] = rates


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
