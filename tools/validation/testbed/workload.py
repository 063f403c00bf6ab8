"""The operations that the clients of a scenario start, planned before the trial."""

import dataclasses
import itertools
import random

from .distributions import sampler
from .units import names, per_second, seconds, share

CLIENT_KEYS = {
    "at",
    "namespace",
    "arrivals",
    "mix",
    "keys",
    "write_keys",
    "access",
    "sessions",
    "timeout",
    "retries",
}


@dataclasses.dataclass(slots=True)
class Planned:
    """An operation that starts `start` seconds after the start of the trial."""

    start: float
    client: str  # POPULATION/LOCATION/USER
    at: str  # location
    kind: str  # "read", "write" or "delete"
    key: int
    access: tuple  # delays between client and location, there and back
    retries: list  # the wait before each retry, from the end of the attempt before it


def plan(scenario, duration, seed):
    """All operations of a trial, in order of their start. In the first half of the warm-up, the reads of each key begin
    at a random time at each location. Otherwise cache entries would all expire together for a long time."""
    warmup = seconds(scenario.get("warmup", "0s"))
    planned = []
    for name, client in scenario["client"].items():
        if unknown := client.keys() - CLIENT_KEYS:
            raise ValueError(f"the testbed does not support {', '.join(unknown)} of client.{name}")
        if {"retries", "sessions"} <= client.keys():
            raise ValueError(f"the testbed does not support retries with sessions (client.{name})")
        keys = scenario["namespace"][client["namespace"]]["keys"]
        for at in names(client["at"]):
            rng = random.Random(f"{seed}/{name}/{at}")
            first_reads = [rng.uniform(0, warmup / 2) for _ in range(keys["count"])]
            planned += (
                operation
                for operation in population(client, keys, f"{name}/{at}", duration, rng)
                if operation.kind != "read" or operation.start >= first_reads[operation.key]
            )
    return sorted(planned, key=lambda operation: operation.start)


def population(client, keys, name, duration, rng):
    """The operations of the clients at one location."""
    access = sampler(client.get("access", "0s"))
    mix = client.get("mix", {"read": 1})
    if unknown := mix.keys() - {"read", "write", "delete"}:
        raise ValueError(f"the testbed does not support {', '.join(unknown)} in mix")
    kinds, weights = zip(*((kind, share(weight)) for kind, weight in mix.items()))
    choose = {"read": chooser(keys, client.get("keys", {}), rng)}
    choose["write"] = (
        chooser(keys, client["write_keys"], rng) if "write_keys" in client else choose["read"]
    )
    choose["delete"] = choose["write"]
    users = client.get("sessions", {}).get("users")
    for number, start in enumerate(arrivals(client["arrivals"], duration, rng)):
        [kind] = rng.choices(kinds, weights)
        user = number if users is None else rng.randrange(users)
        yield Planned(
            start,
            f"{name}/{user}",
            name.split("/")[1],
            kind,
            choose[kind](),
            (access(rng), access(rng)),
            waits(client.get("retries"), rng),
        )


def waits(retries, rng):
    """The waits before the retries of one operation. They double, and are random unless `jitter` is off."""
    if retries is None:
        return []
    if unknown := retries.keys() - {"retries", "backoff", "jitter"}:
        raise ValueError(f"the testbed does not support {', '.join(unknown)} in retries")
    backoff = seconds(retries.get("backoff", "0s"))
    factors = (
        rng.uniform(0, 2) if retries.get("jitter", True) else 1
        for _ in range(retries.get("retries", 3))
    )
    return [backoff * 2**number * factor for number, factor in enumerate(factors)]


def arrivals(spec, duration, rng):
    """Times at which operations start."""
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


def chooser(keys, own, rng):
    """A function that draws a key by popularity. `own` are the settings of the clients."""
    count = keys["count"]
    popularity = own.get("popularity", keys.get("popularity", "uniform"))
    if popularity == "uniform":
        return lambda: rng.randrange(count)
    [(kind, value)] = popularity.items()
    if kind == "zipf":
        weights = [rank**-value for rank in range(1, count + 1)]
    elif kind == "hot-spot":
        hot, operations = round(share(value["keys"]) * count), share(value["operations"])
        weights = [operations / hot] * hot + [(1 - operations) / (count - hot)] * (count - hot)
    else:
        raise ValueError(f"the testbed does not support popularity.{kind}")
    order = list(range(count))
    if own.get("shuffled"):
        rng.shuffle(order)
    cumulated = list(itertools.accumulate(weights))
    return lambda: rng.choices(order, cum_weights=cumulated)[0]
