"""Parses scenario quantities such as "250ms", "1h30m", "40/s", and "5%"."""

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
    """Parses a duration such as "250ms" or "1h30m" into seconds."""
    if not re.fullmatch(f"({PART.pattern})+", text):
        raise ValueError(f"not a time: {text!r}")
    return sum(float(number) * SECONDS[unit] for number, unit in PART.findall(text))


def per_second(text):
    """Parses a rate such as "40/s" or "12/h" into events per second."""
    number, unit = text.split("/")
    return float(number) / SECONDS[unit]


def share(value):
    """Parses a value such as 0.05 or "5%" into a fraction."""
    return float(value.rstrip("%")) / 100 if isinstance(value, str) else float(value)


def names(value):
    """Normalizes a single name or a list of names to a list."""
    return [value] if isinstance(value, str) else list(value)
