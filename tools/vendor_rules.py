"""Ordinary changes to a preset, and the latency or cost that the vendor's rules give after each.

The regions lie on a line, so the expected values are easy to work out. `conformance.py` runs them.
"""

import itertools
import json
from dataclasses import dataclass

# The round-trip time from the first region, in milliseconds.
POSITIONS = {
    "us-east-1": 0,
    "us-east-2": 30,
    "us-west-2": 70,
    "eu-west-1": 150,
    "ap-southeast-1": 250,
}
REGIONS = list(POSITIONS)
# The most that service times and hops between zones add to a median.
SERVICE_MS = 20

READ = {"metric": "latency", "op": "read", "stat": "p50", "location": "*"}
WRITE = READ | {"op": "write"}
WRITE_DOWNTIME = {"metric": "longest_outage", "op": "write"}
COST = {"metric": "cost", "op": "*"}


@dataclass
class Rule:
    preset: str
    # The regions, or the number of nodes in each.
    replicas: list[str] | dict[str, int]
    metric: dict[str, str]
    # The range of the metric in seconds or dollars, or None if the vendor rejects the change.
    expected: tuple[float, float] | None
    # More TOML, starting in the namespace's table.
    change: str = ""
    clients: str = "us-east-1"
    reads: int = 30
    writes: int = 10

    def __str__(self):
        return f"{self.preset} in {self.replicas} {self.change}".strip()

    def scenario(self):
        places = [region for region in REGIONS if region in [*self.replicas, self.clients]]
        round_trips = [
            f'network.rtt.between.{a}.{b} = "{POSITIONS[b] - POSITIONS[a]}ms"'
            for a, b in itertools.combinations(places, 2)
        ]
        return "\n".join(
            [
                *round_trips,
                "[client.app]",
                f'at = "{self.clients}"',
                f'reads = "{self.reads}/s"',
                f'writes = "{self.writes}/s"',
                "[namespace.db]",
                f'system = "{self.preset}"',
                "keys = 1000",
                f"replicas = {json.dumps(self.replicas).replace(':', ' =')}",
                self.change,
            ]
        )


def round_trip(milliseconds):
    return milliseconds / 1000, (milliseconds + SERVICE_MS) / 1000


def dollars(amount):
    return 0.98 * amount, 1.02 * amount


NINE_NODES = {"us-east-1": 4, "us-east-2": 3, "us-west-2": 2}
STANDBY_DOWN = '[fault.standby]\nwhat.replica-down.at = "us-east-1.2"\nfor = "2min"'
PRIMARY_FOLLOWS_STANDBY = """[fault]
standby = { what.replica-down.at = "us-east-1.2", start = "30s", for = "2min" }
primary = { what.replica-down.at = "us-east-1.1", start = "2min", for = "2min" }
"""
SYNCHRONOUS = "replication.primary-backup.mode.semi-synchronous = 1\n"
STRICT = 'replication.primary-backup.drop_backup_after = "off"\n'
WITNESS = 'replication.consensus.witnesses = ["us-west-2"]'
# At 100 writes and 1,000 strong reads per second, a month costs $162 per region for the writes,
# $324 for the reads, and $5 per additional region for the transfer.
DYNAMODB = {"reads": 1000, "writes": 100}

RULES = [
    # A majority of five needs the second-nearest region.
    Rule("etcd", REGIONS, WRITE, round_trip(70)),
    Rule("zookeeper", REGIONS, WRITE, round_trip(70)),
    # CockroachDB keeps its voters near the leader, however many regions it has.
    Rule("cockroachdb", REGIONS[:3], WRITE, round_trip(30)),
    Rule("cockroachdb", REGIONS, WRITE, round_trip(30)),
    Rule(
        "cockroachdb",
        dict.fromkeys(REGIONS, 1) | {"us-east-1": 3},
        WRITE_DOWNTIME,
        (2, 10),
        '[fault.region]\nwhat.site-down.at = "us-east-1"\nfor = "2min"',
        clients="us-east-2",
    ),
    # A follower serves only closed timestamps.
    Rule("cockroachdb-follower", REGIONS[:3], READ, round_trip(0), clients="us-west-2"),
    Rule(
        "cockroachdb-follower",
        REGIONS[:3],
        READ,
        round_trip(70),
        'replication.consensus.reads.past = "1s"',
        clients="us-west-2",
    ),
    # MongoDB allows seven voters, of which the four in the first region are a majority.
    Rule("mongodb-majority", NINE_NODES, WRITE, None),
    Rule(
        "mongodb-majority",
        NINE_NODES,
        WRITE,
        round_trip(0),
        'replication.consensus.learners = ["us-west-2"]',
    ),
    # Cassandra waits for the local data center, or for all of them.
    Rule("cassandra-local-quorum", REGIONS[:3], WRITE, round_trip(0)),
    Rule("cassandra-each-quorum", REGIONS[:3], WRITE, round_trip(70)),
    # Patroni stops waiting for a standby that's gone, unless it's in strict mode.
    Rule(
        "postgres-failover", {"us-east-1": 2}, WRITE_DOWNTIME, (29, 33), SYNCHRONOUS + STANDBY_DOWN
    ),
    Rule(
        "postgres-failover",
        {"us-east-1": 2},
        WRITE_DOWNTIME,
        (118, 125),
        SYNCHRONOUS + STRICT + STANDBY_DOWN,
    ),
    # Writes that were already waiting go on, too.
    Rule(
        "postgres-failover",
        {"us-east-1": 2},
        {"metric": "error_rate", "op": "write"},
        (0, 0),
        SYNCHRONOUS + 'timeout = "60s"\n' + STANDBY_DOWN,
    ),
    # It never promotes a standby that it stopped waiting for.
    Rule(
        "postgres-failover",
        {"us-east-1": 2},
        {"metric": "lost_writes"},
        (0, 0),
        SYNCHRONOUS + PRIMARY_FOLLOWS_STANDBY,
    ),
    # AWS doesn't bill a witness.
    Rule("dynamodb-mrsc", REGIONS[:3], COST, dollars(3 * 162 + 324 + 10), **DYNAMODB),
    Rule("dynamodb-mrsc", REGIONS[:3], COST, dollars(2 * 162 + 324 + 5), WITNESS, **DYNAMODB),
]
