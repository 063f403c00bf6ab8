"""Python values as TOML, for `--set`."""

import json
import numbers
import os
from collections.abc import Iterable, Mapping, Set
from datetime import timedelta


def to_toml(value: object) -> str:
    """A value on one line. `None` is "off", which removes an optional key."""
    if value is None:
        return '"off"'
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, (str, os.PathLike)):
        # The escapes of JSON are also those of TOML, which forbids one more character.
        return json.dumps(os.fspath(value), ensure_ascii=False).replace("\x7f", "\\u007f")
    if isinstance(value, timedelta):
        for unit, name in [(timedelta(seconds=1), "s"), (timedelta(milliseconds=1), "ms")]:
            if not value % unit:
                return f'"{value // unit}{name}"'
        return f'"{value // timedelta(microseconds=1)}us"'
    if hasattr(value, "tolist"):
        # Numbers and arrays of numpy and pandas. Durations in nanoseconds would become numbers without a unit.
        is_duration = str(getattr(value, "dtype", "")) == "timedelta64[ns]"
        return to_toml(
            getattr(value, "astype")("timedelta64[us]").tolist() if is_duration else value.tolist()
        )
    if isinstance(value, numbers.Integral):
        return str(int(value))
    if isinstance(value, numbers.Real):
        return repr(float(value))
    if isinstance(value, Mapping):
        return (
            "{"
            + ", ".join(f"{to_toml(str(key))} = {to_toml(item)}" for key, item in value.items())
            + "}"
        )
    # The order of a set differs between processes, and so would the results.
    if isinstance(value, Iterable) and not isinstance(value, (bytes, Set)):
        return "[" + ", ".join(to_toml(item) for item in value) + "]"
    raise TypeError(
        f"a scenario cannot contain {value!r}; use a text, a number, a timedelta, a list or a dict"
    )
