"""Redis Cluster with one primary and one replica per shard, all behind relays.

Like a cluster client library, the clients send each write to the primary of its hash slot. If that
fails, they ask a live node for the current slots and try again, until the write times out.

To detect lost writes, each key is a list and each write appends a unique ID.
"""

import asyncio
import binascii
import itertools

from testbed import redis
from testbed.failover import lost_write_fraction
from testbed.setup import Setup
from testbed.units import seconds

SLOTS = 16384
NODE_TIMEOUT_MILLISECONDS = 3000
RETRY_SECONDS = 0.05
SETTLE_TIMEOUT_SECONDS = 60


class Node:
    """A server that advertises its relays' ports, so that its peers can't bypass them."""

    def __init__(self, processes, at, shard):
        self.at = at
        port, bus_port = processes.free_port(), processes.free_port()
        self.port = processes.relay("anybody", at, port)
        self.bus_port = processes.relay("anybody", at, bus_port)

        settings = {
            "cluster-enabled": "yes",
            "cluster-port": bus_port,
            "cluster-announce-ip": "127.0.0.1",
            "cluster-announce-port": self.port,
            "cluster-announce-bus-port": self.bus_port,
            "cluster-node-timeout": NODE_TIMEOUT_MILLISECONDS,
            "cluster-require-full-coverage": "no",
            "repl-diskless-sync-delay": 0,
            # Setting the title clobbers the environment, which relays read to locate the process.
            "set-proc-title": "no",
        }
        options = [part for name, value in settings.items() for part in (f"--{name}", value)]
        self.client = redis.start_server(processes, f"{at}-{shard}", *options, port=port, at=at)

    async def wait_for(self, command, is_ready):
        async with asyncio.timeout(SETTLE_TIMEOUT_SECONDS):
            while not is_ready(await self.client.command(*command.split())):
                await asyncio.sleep(0.1)


class RedisCluster(Setup):
    async def start(self):
        store = self.scenario["namespace"]["store"]
        self.timeout = seconds(store["timeout"])
        self.numbers = itertools.count()
        self.commits = {}
        self.written_keys = set()

        shards = range(store["machines"])
        primaries, replicas = (
            [Node(self.processes, at, shard) for shard in shards] for at in store["replicas"]
        )
        self.nodes = {node.port: node for node in primaries + replicas}
        # Faults kill the first machines of a location.
        self.survivor = primaries[-1]

        for shard, primary in enumerate(primaries):
            first, end = (SLOTS * position // len(shards) for position in (shard, shard + 1))
            await primary.client.command("CLUSTER", "ADDSLOTSRANGE", first, end - 1)
        await self.join_nodes()

        for primary, replica in zip(primaries, replicas, strict=True):
            primary_id = await primary.client.command("CLUSTER", "MYID")
            await replica.client.command("CLUSTER", "REPLICATE", primary_id.decode())
            await replica.wait_for("INFO replication", lambda text: b"link_status:up" in text)
        for node in self.nodes.values():
            await node.wait_for("CLUSTER NODES", lambda text: text.count(b"slave") == len(shards))
            await node.wait_for("CLUSTER INFO", lambda text: b"cluster_state:ok" in text)
        await self.refresh_slots()

    async def join_nodes(self):
        def knows_all(text):
            return text.count(b" connected") == len(self.nodes) and b"handshake" not in text

        for node, other in itertools.combinations(self.nodes.values(), 2):
            await node.client.command("CLUSTER", "MEET", "127.0.0.1", other.port, other.bus_port)
        for node in self.nodes.values():
            await node.wait_for("CLUSTER NODES", knows_all)

    async def refresh_slots(self):
        self.ranges = await self.survivor.client.command("CLUSTER", "SLOTS")

    def primary_for(self, key):
        slot = binascii.crc_hqx(str(key).encode(), 0) % SLOTS
        primary = next(row[2] for row in self.ranges if row[0] <= slot <= row[1])
        return self.nodes[primary[1]]

    async def write(self, at, key):
        number = next(self.numbers)
        async with asyncio.timeout(self.timeout):
            while True:
                try:
                    return await self.append(at, key, number)
                except (EOFError, ConnectionError, redis.RedisError):
                    await asyncio.sleep(RETRY_SECONDS)
                    await self.refresh_slots()

    async def append(self, at, key, number):
        primary = self.primary_for(key)
        async with self.exchange(at, primary.at):
            version = await primary.client.command("RPUSH", key, number)
            self.commits[number] = self.now()
            self.written_keys.add(key)
        return version, self.commits[number]

    async def lost_writes(self, warmup):
        await self.refresh_slots()
        surviving = set()
        for key in self.written_keys:
            numbers = await self.primary_for(key).client.command("LRANGE", key, 0, -1)
            surviving.update(map(int, numbers))
        return lost_write_fraction(self.commits, surviving, warmup)
