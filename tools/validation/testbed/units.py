"""Quantities as scenarios write them: "250ms", "1h30m", "40/s", "5%"."""

import re

SECONDS = {
    "ns": 1e-9,
    "us": 1e-6,
    "µs": 1e-6,
    "ms": 1e-3,
    "s": 1,
    "min": 60,
    "m": 60,
    "h": 3600,
    "d": 86400,
}
PART = re.compile(rf"([\d._]+)\s*({'|'.join(SECONDS)})\s*")


def seconds(text):
    """A time such as "250ms" or "1h30m", in seconds."""
    if not re.fullmatch(f"({PART.pattern})+", text):
        raise ValueError(f"not a time: {text!r}")
    return sum(float(number) * SECONDS[unit] for number, unit in PART.findall(text))


def per_second(text):
    """A rate such as "40/s" or "12/h", per second."""
    number, unit = text.split("/")
    return float(number) / SECONDS[unit]


def share(value):
    """A share such as 0.05 or "5%", from 0 to 1."""
    return float(value.rstrip("%")) / 100 if isinstance(value, str) else float(value)


def names(value):
    """One name or a list of names, as a list."""
    return [value] if isinstance(value, str) else list(value)
