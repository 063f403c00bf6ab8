"""Shared helpers for reading scenarios, which the testbed represents as parsed TOML dicts."""

import tomllib
import typing

from .units import names, per_second, seconds

RATE_KINDS = {"reads": "read", "writes": "write", "updates": "write", "deletes": "delete"}


class Period(typing.NamedTuple):
    """A time interval, in seconds from the trial start."""

    start: float
    end: float


def load_raw(path):
    with open(path, "rb") as file:
        return tomllib.load(file)


def load(path):
    """Parses a scenario file, expanding shorthand and filling in defaults."""
    scenario = load_raw(path)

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
    """Rewrites shorthand rates such as `reads` into Poisson arrivals and an operation mix.

    Updates count as writes, because the store handles the read half of the read-modify-write.
    """
    rates = {}
    for key, kind in RATE_KINDS.items():
        if key in client:
            rates[kind] = rates.get(kind, 0) + per_second(client.pop(key))

    if rates:
        client["arrivals"] = {"poisson": f"{sum(rates.values())}/s"}
    if set(rates) - {"read"}:
        client["mix"] = rates


def reject_totals(client, name):
    """Rejects rates and counts that span locations, since the testbed applies them per location."""
    if len(names(client["at"])) > 1 and not client.get("per_location"):
        raise ValueError(f"the testbed needs per_location = true (client.{name})")


def warmup_seconds(scenario):
    return seconds(scenario.get("warmup", "0s"))


def duration_seconds(scenario):
    return seconds(scenario["duration"])


def scenario_faults(scenario):
    """Returns the scenario's `[fault.*]` tables."""
    return list(scenario.get("fault", {}).values())


def failed_machines(fault):
    """Returns how many machines per replica `fault` takes down, or `None` if it doesn't say."""
    return fault["what"].get("replica-down", {}).get("machine_count")


def period(fault):
    start = seconds(fault["start"])
    return Period(start, start + seconds(fault["for"]))


def reject_unsupported(keys, supported, where):
    """Raises `ValueError` for unsupported keys instead of silently ignoring them."""
    if unknown := set(keys) - supported:
        raise ValueError(f"the testbed does not support {', '.join(sorted(unknown))} {where}")
