"""Generates random high-traffic scenarios for sampled_vs_full.py, as dicts of dotted TOML keys.

Cache tiers and purges have no family here. `weighted_counts_are_unbiased`, in
src/sim/tests/it/sampling/properties.rs, draws those and compares them more strictly.
"""

import json
import random

CITIES = ["SJC", "IAD", "LHR", "FRA", "SIN", "NRT", "GRU", "SYD"]
STORES = ["IAD", "FRA", "SIN"]
PRESETS = """workers-kv durable-objects vercel-edge-config cdn-purge-fastly primary-backup
    turso-embedded postgres-async postgres-sync mysql-replicas mongodb-nearest redis-replicas
    elasticache-global cosmos-eventual dynamo-quorum cassandra-one cassandra-local-quorum dynamodb
    dynamodb-mrec spanner-stale cockroachdb etcd-serializable zookeeper"""
# Placeholder service time, replaced after a pilot run has measured the server load.
SERVICE = "0.0001s"


def toml(value):
    if isinstance(value, dict):
        return "{ " + ", ".join(f"{key} = {toml(item)}" for key, item in value.items()) + " }"
    if isinstance(value, list):
        return "[" + ", ".join(map(toml, value)) + "]"
    return json.dumps(value)


def render_settings(settings):
    return "".join(f"{key} = {toml(value)}\n" for key, value in settings.items())


def dotted(table, prefix=""):
    flat = {}
    for key, value in table.items():
        if isinstance(value, dict) and value:
            flat |= dotted(value, f"{prefix}{key}.")
        else:
            flat[prefix + key] = value
    return flat


def rate(per_second):
    return f"{per_second:.4f}/s"


def seconds(time):
    return f"{time:.9f}".rstrip("0").rstrip(".") + "s"


class Draft:
    """A scenario builder: one namespace, its clients, and about `operations` requests per trial."""

    def __init__(self, rng, operations, durations, write_ratios=(0.001, 0.01, 0.05, 0.2)):
        self.rng, self.pick = rng, rng.choice
        self.duration = self.pick(durations)
        write_ratio = self.pick(write_ratios)
        self.reads = operations / self.duration / (1 + 4 * write_ratio)
        self.writes = self.reads * write_ratio
        self.cities = rng.sample(CITIES, self.pick([2, 3, 5]))
        self.keys = self.pick([300, 10_000, 100_000, 1_000_000])
        self.replicas = STORES
        self.policy = None
        # Target utilization for the busiest server, or None if servers aren't modeled.
        self.utilization = None
        self.settings = {"duration": seconds(self.duration)}

        hot_spot = {"hot-spot": {"keys": 0.01, "operations": 0.8}}
        popularity = self.pick([{"zipf": 0.7}, {"zipf": 0.99}, {"zipf": 1.2}, hot_spot])
        self.kv({"keys": {"count": self.keys, "popularity": popularity}})
        self.users({"reads": rate(self.reads), "writes": rate(self.writes)})
        if self.maybe(0.5):
            self.users({"write_keys.popularity": "uniform"})
        skew = self.pick([1, 5])
        self.users({"at": {city: skew**i for i, city in enumerate(self.cities)}})

    def maybe(self, probability):
        return self.rng.random() < probability

    def add(self, table, prefix=""):
        self.settings |= dotted(table, prefix)

    def kv(self, table):
        self.add(table, "namespace.kv.")

    def users(self, table):
        self.add(table, "client.users.")

    def store(self, policies=("single", "quorum", "primary", "multi", "consensus", "gossip")):
        fan_out = self.pick(["per-key", "log", "log", {"pull": "2s"}, {"tree": 1}])
        primary = {"primary": "IAD", "fan_out": fan_out}
        if isinstance(fan_out, str):
            primary["lag"] = {"lognormal": {"median": self.pick(["20ms", "200ms"]), "sigma": 0.7}}

        self.policy = self.pick(policies)
        if self.policy == "single":
            self.replicas = STORES[:1]
        replication = {
            "single": {"single": {}},
            "quorum": {"quorum": {"r": self.pick([1, 2]), "w": self.pick([1, 2])}},
            "primary": {"primary-backup": primary},
            "multi": {"multi-primary": {"fan_out": self.pick(["per-key", "log", {"pull": "2s"}])}},
            "consensus": {"consensus": {"leader": "IAD", "reads": self.pick(["local", "lease"])}},
            "gossip": {"gossip": {"every": "1s"}},
        }
        self.kv({"replicas": self.replicas, "replication": replication[self.policy]})

    def cache(self):
        ttl = self.pick([2, 10, 30])
        options = [
            {},
            {"stale_while_revalidate": seconds(ttl)},
            {"refresh_ahead": seconds(ttl / 4)},
            {"sub_caches": 4},
            {"sliding_ttl": seconds(ttl / 2)},
            {"stale_if_error": "20s"},
            {"ttl": {"uniform": {"min": seconds(ttl / 2), "max": seconds(ttl)}}},
        ]
        self.kv({"cache.edge": {"ttl": seconds(ttl)} | self.pick(options)})

    def peak(self, factor):
        length = self.duration / 20
        times = {"start": self.duration * 0.4, "for": length, "ramp": self.pick([0, length / 4])}
        self.add({key: seconds(time) for key, time in times.items()}, "peak.sale.")
        self.add({"peak.sale.factor": factor})

    def fault(self, what, length):
        start = seconds(self.duration * 0.3)
        self.add({"fault.trouble": {"what": what, "start": start, "for": length}})

    def servers(self, utilizations=(0.4, 0.6, 0.75, 0.85)):
        lognormal = {"lognormal": {"median": SERVICE, "sigma": 0.6}}
        service = self.pick([{"exponential.mean": SERVICE}, {"constant": SERVICE}, lognormal])
        self.add({"at": "replicas", "concurrency": self.pick([1, 2, 4, 16])}, "site.store.")
        self.add({"read": service, "write": service}, "site.store.service.")
        self.utilization = self.pick(utilizations)


def presets(rng, operations):
    draft = Draft(rng, operations, [120, 600, 3600], (0.001, 0.01, 0.05))
    draft.kv({"system": draft.pick(PRESETS.split())})
    return draft


def bounded(rng, operations):
    draft = Draft(rng, operations, [300, 1200], (0.001, 0.02))
    draft.store(["single"])
    draft.kv({"keys.count": 100_000, "cache.edge.ttl": draft.pick(["20s", "60s"])})
    draft.kv({"keys.size.lognormal": {"median": "1kB", "sigma": draft.pick([0.5, 1])}})
    draft.kv({"cache.edge.capacity": draft.pick([{"entries": 3000}, {"bytes": "3MB"}])})
    draft.kv({"cache.edge.capacity.eviction": draft.pick(["lru", "lru", "fifo", "s3-fifo"])})
    return draft


def peaks(rng, operations):
    kind = rng.choice(["peak", "day", "flash", "cold"])
    draft = Draft(rng, operations, [86400] if kind == "day" else [1800, 3600], (0.002, 0.02))
    draft.store(["single", "quorum"])
    draft.cache()
    if kind == "peak":
        draft.peak(draft.pick([3, 6]))
    elif kind == "day":
        draft.users({"day.sine": {"peak": "20h", "night": 0.1}})
    elif kind == "flash":
        crowd = {"key": draft.keys // 2, "start": "600s", "for": "60s", "factor": 8}
        draft.users({"flash.viral": crowd})
    else:
        draft.add({"start": "cold"})
    return draft


def flows(rng, operations):
    draft = Draft(rng, operations / 2, [300, 1200], (0.01, 0.05))
    draft.kv({"keys.count": 100_000})
    draft.store(["primary", "quorum", "multi"])
    if draft.maybe(0.5):
        draft.cache()
    if draft.maybe(0.3):
        draft.servers([0.01, 0.6])

    write = {"write": "kv", "session": "editor"}
    read = {"read": "kv", "session": "editor", "at": draft.cities[1]}
    read |= {"after": draft.pick(["20ms", "300ms"])}
    read |= draft.pick([{}, {"retries": {"retries": 2, "backoff": "200ms"}}])
    arrivals = rate(draft.reads * draft.pick([0.01, 0.2]))
    draft.add({"at": draft.cities[0], "arrivals.poisson": arrivals}, "client.editors.")
    draft.add({"client.editors.steps": [write, read]})
    return draft


def servers(rng, operations):
    """Generates steady traffic on busy servers, spread worldwide or across one region's zones."""
    draft = Draft(rng, operations, [20, 60], (0.001, 0.01, 0.2))
    draft.store(["single", "single", "quorum", "primary", "multi", "consensus"])
    draft.servers()
    if draft.maybe(0.3):
        draft.add({"network.rtt.constant": "1ms"})
    if draft.maybe(0.25):
        draft.cache()
    return draft


def faults(rng, operations):
    draft = Draft(rng, operations, [600, 1800], (0.01, 0.05, 0.2))
    draft.store(["single", "quorum", "primary", "primary", "multi", "consensus", "gossip"])
    if draft.maybe(0.5):
        draft.cache()
    if draft.policy == "primary":
        draft.kv({"replication.primary-backup.promote_after": "5s"})
    if draft.maybe(0.3):
        draft.users({"retries": {"retries": 2, "backoff": "200ms"}})

    at = draft.pick(draft.replicas)
    effects = [
        {"site-down.at": at},
        {"partition.at": at},
        {"replica-down.at": at},
        {"store-errors": {"namespaces": ["kv"], "share": 0.3}},
        {"site-slow": {"at": at, "added": "300ms"}},
    ]
    draft.fault(draft.pick(effects), draft.pick(["5s", "30s"]))
    draft.kv({"timeout": "1s"})
    return draft


def overload(rng, operations):
    """Generates a scenario that stresses servers or a quota.

    The stress comes from a peak, a fault, a short queue, hedged requests, or sustained overload.
    """
    draft = Draft(rng, operations, [100, 300], (0.02, 0.1))
    draft.store(["single", "single", "quorum", "primary"])
    draft.add({"network.rtt.constant": draft.pick(["1ms", "40ms"])})

    kind = draft.pick(["peak", "queue", "hedge", "quota", "slow", "down", "steady"])
    if kind == "quota":
        partitions = draft.pick([1, 8])
        limit = rate(draft.reads / partitions * draft.pick([1.2, 3, 10]))
        draft.kv({"quota": {"reads": limit, "partitions": partitions}})
    else:
        draft.servers([1.1, 1.5] if kind == "steady" else [0.05, 0.2, 0.4, 0.75])

    at = draft.pick(draft.replicas)
    if kind in ("peak", "quota"):
        draft.peak(draft.pick([1.5, 2]))
    elif kind == "queue":
        draft.add({"site.store.queue": draft.pick([4, 16, 1000])})
    elif kind == "hedge":
        draft.users({"hedge.after": draft.pick(["5ms", "50ms"])})
    elif kind == "slow":
        draft.fault({"site-slow": {"at": at, "factor": 2}}, "5s")
    elif kind == "down":
        draft.fault({"site-down.at": at}, "5s")
    if kind in ("queue", "quota") and draft.maybe(0.6):
        draft.users({"retries": {"retries": 2, "backoff": draft.pick(["2ms", "50ms"])}})
    return draft


# Duplicates add weight, so almost half of the scenarios have overload, retries, quotas, or faults.
FAMILIES = [presets, faults, servers, overload, bounded, faults, peaks, flows, overload]


def draw(seed, number, operations):
    """Generates a scenario deterministically from the arguments. Returns (family name, draft)."""
    family = FAMILIES[number % len(FAMILIES)]
    return family.__name__, family(random.Random(f"{seed}/{number}"), operations)
