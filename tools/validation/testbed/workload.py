"""Generates every client's operation schedule before the trial starts."""

import dataclasses
import itertools
import random

from .distributions import sampler
from .scenarios import reject_totals, reject_unsupported, warmup_seconds
from .units import names, per_second, seconds, share

CLIENT_KEYS = {
    "at",
    "namespace",
    "arrivals",
    "per_location",
    "mix",
    "keys",
    "write_keys",
    "access",
    "sessions",
    "timeout",
    "retries",
}


@dataclasses.dataclass(slots=True)
class PlannedOperation:
    """An operation scheduled for `start` seconds into the trial."""

    start: float
    client: str  # POPULATION/LOCATION/USER
    at: str  # location
    kind: str  # "read", "write", or "delete"
    key: int
    access: tuple  # (request, response) delays between the client and its location
    retries: list  # backoff before each retry, measured from the end of the previous attempt


def plan(scenario, duration, seed):
    """Returns a trial's operations, sorted by start time.

    Each key's first read at each location is randomly staggered over the first half of the warm-up.
    Otherwise, cache entries would expire in lockstep for a long time.
    """
    latest_first_read = warmup_seconds(scenario) / 2
    operations = []
    for name, client in scenario["client"].items():
        reject_unsupported(client, CLIENT_KEYS, f"of client.{name}")
        reject_totals(client, name)
        if "retries" in client and "sessions" in client:
            raise ValueError(f"the testbed does not support retries with sessions (client.{name})")

        keys = scenario["namespace"][client["namespace"]]["keys"]
        for at in names(client["at"]):
            rng = random.Random(f"{seed}/{name}/{at}")
            first_reads = [rng.uniform(0, latest_first_read) for _ in range(keys["count"])]
            for operation in population(name, client, keys, at, duration, rng):
                if operation.kind != "read" or operation.start >= first_reads[operation.key]:
                    operations.append(operation)

    return sorted(operations, key=lambda operation: operation.start)


def population(name, client, keys, at, duration, rng):
    """Yields one client group's operations at location `at`."""
    mix = client.get("mix", {"read": 1})
    reject_unsupported(mix, {"read", "write", "delete"}, "in mix")
    kinds = list(mix)
    weights = [share(weight) for weight in mix.values()]

    key_to_read = chooser(keys, client.get("keys", {}), rng)
    key_to_write = key_to_read
    if "write_keys" in client:
        key_to_write = chooser(keys, client["write_keys"], rng)

    access = sampler(client.get("access", "0s"))
    users = client.get("sessions", {}).get("users")
    for number, start in enumerate(arrivals(client["arrivals"], duration, rng)):
        [kind] = rng.choices(kinds, weights)
        user = number if users is None else rng.randrange(users)
        yield PlannedOperation(
            start=start,
            client=f"{name}/{at}/{user}",
            at=at,
            kind=kind,
            key=key_to_read() if kind == "read" else key_to_write(),
            access=(access(rng), access(rng)),
            retries=waits(client.get("retries"), rng),
        )


def waits(retries, rng):
    """Returns one operation's retry delays: exponential backoff, with jitter unless disabled."""
    if retries is None:
        return []
    reject_unsupported(retries, {"retries", "backoff", "jitter"}, "in retries")

    backoff = seconds(retries.get("backoff", "0s"))
    times = []
    for number in range(retries.get("retries", 3)):
        jitter = rng.uniform(0, 2) if retries.get("jitter", True) else 1
        times.append(backoff * 2**number * jitter)
    return times


def arrivals(spec, duration, rng):
    """Returns an iterator over the arrival times before `duration`."""
    [(kind, value)] = spec.items()
    if kind == "poisson":
        rate = per_second(value)
        times = itertools.accumulate(rng.expovariate(rate) for _ in itertools.count())
    elif kind == "every":
        interval = seconds(value)
        times = itertools.count(rng.uniform(0, interval), interval)
    else:
        raise ValueError(f"the testbed does not support arrivals.{kind}")
    return itertools.takewhile(lambda time: time < duration, times)


def chooser(keys, overrides, rng):
    """Returns a function that samples keys by popularity, applying the client's `overrides`."""
    count = keys["count"]
    popularity = overrides.get("popularity", keys.get("popularity", "uniform"))
    if popularity == "uniform":
        return lambda: rng.randrange(count)

    order = list(range(count))
    if overrides.get("shuffled"):
        rng.shuffle(order)
    cumulative_weights = list(itertools.accumulate(weights_by_rank(popularity, count)))
    return lambda: rng.choices(order, cum_weights=cumulative_weights)[0]


def weights_by_rank(popularity, count):
    """Returns sampling weights for `count` keys, hottest first."""
    [(kind, value)] = popularity.items()
    if kind == "zipf":
        return [rank**-value for rank in range(1, count + 1)]

    if kind == "hot-spot":
        hot_keys = round(share(value["keys"]) * count)
        cold_keys = count - hot_keys
        hot_fraction = share(value["operations"])
        return [hot_fraction / hot_keys] * hot_keys + [(1 - hot_fraction) / cold_keys] * cold_keys

    raise ValueError(f"the testbed does not support popularity.{kind}")
