"""Generates random incidents that drive utilization to 60-200%, for sampled_vs_full.py."""

import random

from traffic import SERVICE, STORES, Draft, rate, seconds

KINDS = ("peak", "region", "replica", "cold", "flush", "slow", "partition", "daily")


def draw(seed, number, operations):
    """Returns the incident kind and a `Draft` with roughly `operations` operations per trial."""
    rng = random.Random(f"incidents {seed} {number}")
    kind = KINDS[number % len(KINDS)]
    length = rng.choice([4, 40, 40, 300])
    calm = max(length, 20)
    duration = 86_400 if kind == "daily" else length + 2 * calm

    draft = Draft(rng, operations, [duration])
    draft.utilization = rng.choice([0.6, 0.75, 0.85, 0.93, 1.0, 1.08, 1.3, 2.0])
    draft.settings = {"duration": seconds(duration)}
    add_system(draft, kind)
    add_incident(draft, kind, calm / 2, length)
    add_dependent_requests(draft, kind)
    return kind, draft


def add_system(draft, kind):
    pick = draft.pick
    # Spreading the operations over a day gives a very low request rate, so scale up all times too.
    time_scale = 100 if kind == "daily" else 1

    has_regions = kind in ("region", "replica", "partition") or draft.maybe(0.4)
    policies = [{"multi-primary": {}}, {"primary-backup": {}}, {"quorum": {"r": 1, "w": 2}}]
    draft.kv({"replicas": STORES if has_regions else STORES[:1]})
    draft.kv({"replication": pick(policies) if has_regions else {"single": {}}})
    if kind in ("peak", "slow") and draft.maybe(0.3):
        add_local_quorum(draft)
    draft.kv({"keys": {"count": pick([30_000, 300_000]), "popularity.zipf": pick([0, 0.7, 0.9])}})

    machines, concurrency = pick([(1, 1), (1, 8), (1, 64), (3, 2), (8, 1), (8, 4), (20, 2)])
    service = pick(
        [SERVICE, {"exponential.mean": SERVICE}, {"lognormal": {"median": SERVICE, "sigma": 0.7}}]
    )
    draft.kv({"machines": machines, "concurrency": concurrency, "service": service})
    if draft.maybe(0.4):
        draft.kv({"queue": pick([10, 100, 2_000])})
    if kind in ("cold", "flush") or draft.maybe(0.4):
        draft.kv({"cache.edge.ttl": seconds(time_scale * pick([3, 10]))})

    draft.users({"at": {"IAD": 3, "FRA": 2, "SIN": 1}, "reads": rate(draft.reads)})
    draft.users({"writes": rate(draft.writes), "write_keys.popularity": "uniform"})
    draft.users({"timeout": seconds(time_scale * pick([1, 2]))})
    draft.kv({"timeout": seconds(time_scale * 5)})
    if draft.maybe(0.4):
        draft.users({"retries": {"retries": pick([1, 3]), "backoff": seconds(time_scale * 0.2)}})

    draft.settings["require"] = [
        f"read.error_rate < {pick([0.1, 1, 5])}%",
        f"read.p99 < {time_scale * pick([100, 300, 500])}ms",
        f"queue_wait.p99 < {time_scale * pick([5, 20, 100])}ms",
        "utilization < 90%",
    ]


def add_dependent_requests(draft, kind):
    """May add updates, sessions, or a flow, whose requests don't arrive independently."""
    feature = draft.pick([None, "updates", "sessions", "flow"])
    fraction = draft.pick([0.01, 0.3])
    if feature == "updates":
        draft.users({"updates": rate(fraction * draft.reads)})
    elif feature == "sessions":
        draft.users({"sessions.users": draft.pick([100, 100_000])})
    elif feature == "flow":
        pause = seconds((100 if kind == "daily" else 1) * draft.pick([0.001, 1]))
        steps = [{"write": "kv"}, {"read": "kv", "after": pause}]
        draft.add({"at": "IAD", "arrivals.poisson": rate(fraction * draft.reads)}, "client.flow.")
        draft.add({"client.flow.steps": steps})


def add_local_quorum(draft):
    """Replaces the store with a three-node, single-region quorum, which has correlated queues."""
    cassandra_quorum = {"reads_to": "nearest", "read_repair": "blocking", "hedge.quantile": 0.99}
    draft.settings = {key: value for key, value in draft.settings.items() if ".replica" not in key}
    draft.kv({"replicas.IAD": 3})
    draft.kv({"replication.quorum": draft.pick([{"r": 1, "w": 1}, {}, cassandra_quorum])})


def add_incident(draft, kind, start, length):
    times = {"start": seconds(start), "for": seconds(length)}
    faults = {
        "region": {"site-down": {"at": "FRA", "clients": "next-nearest"}},
        "replica": {"replica-down.at": "FRA"},
        "flush": {"site-down": {"at": "IAD", "caches_only": True, "clients": "next-nearest"}},
        "slow": {"site-slow": {"at": "IAD", "factor": 2.5}},
        "partition": {"partition.at": "FRA"},
    }

    if kind in faults:
        draft.add(times | {"what": faults[kind]}, "fault.incident.")
    elif kind == "peak":
        ramp = seconds(length * draft.pick([0.001, 0.25]))
        draft.add(times | {"factor": 3, "ramp": ramp}, "peak.incident.")
    elif kind == "cold":
        draft.settings["start"] = "cold"
    else:
        draft.users({"day.sine": {"peak": "14h", "night": 0.2}})
