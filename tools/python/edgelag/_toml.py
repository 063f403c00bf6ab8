"""Serializes Python values as TOML for `--set` and `--vary`."""

import json
import numbers
import os
from collections.abc import Iterable, Mapping, Set
from datetime import timedelta
from typing import Any


def to_toml(value: object) -> str:
    """Formats a value as inline TOML. `None` becomes "off", which removes an optional key."""
    if value is None:
        return '"off"'
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, (str, os.PathLike)):
        return _string(os.fspath(value))
    if isinstance(value, timedelta):
        return _duration(value)
    if hasattr(value, "tolist"):
        return to_toml(_to_builtin(value))
    if isinstance(value, numbers.Integral):
        return str(int(value))
    if isinstance(value, numbers.Real):
        return repr(float(value))

    if isinstance(value, Mapping):
        entries = [f"{_string(str(key))} = {to_toml(item)}" for key, item in value.items()]
        return "{" + ", ".join(entries) + "}"

    # Reject sets: their iteration order varies by process, so results wouldn't be reproducible.
    if isinstance(value, Iterable) and not isinstance(value, (bytes, Set)):
        return "[" + ", ".join(to_toml(item) for item in value) + "]"

    raise TypeError(
        f"scenarios cannot contain {value!r}; use a string, a number, a timedelta, a list or a dict"
    )


def _string(text: str) -> str:
    # JSON escapes are valid in TOML, but TOML also requires escaping DEL.
    return json.dumps(text, ensure_ascii=False).replace("\x7f", "\\u007f")


def _duration(duration: timedelta) -> str:
    """Formats a duration in the largest unit (s, ms, or us) that gives an integer."""
    for unit, name in [(timedelta(seconds=1), "s"), (timedelta(milliseconds=1), "ms")]:
        if not duration % unit:
            return f'"{duration // unit}{name}"'
    return f'"{duration // timedelta(microseconds=1)}us"'


def _to_builtin(value: Any) -> object:
    """Converts a NumPy or pandas scalar or array to built-in Python types."""
    # `tolist` would turn nanosecond durations into bare integers, losing the unit.
    if str(getattr(value, "dtype", "")) == "timedelta64[ns]":
        value = value.astype("timedelta64[us]")
    return value.tolist()
