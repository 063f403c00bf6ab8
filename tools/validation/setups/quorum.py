"""Dynamo-style leaderless replication over independent Redis servers.

The client is the coordinator: it fans out each request and waits for a quorum. Reads return the
newest version in that quorum.
"""

import asyncio
import collections

from testbed import redis
from testbed.setup import Setup


class Quorum(Setup):
    async def start(self):
        store = self.scenario["namespace"]["store"]
        self.options = store["replication"]["quorum"]
        self.replicas = {
            at: redis.start_server(self.processes, at, at=at) for at in store["replicas"]
        }
        self.versions = collections.Counter()

    async def read(self, at, key):
        targets = list(self.replicas)
        if self.options.get("reads_to") == "random":
            targets = self.network.random.sample(targets, self.options["r"])

        requests = [self.read_replica(at, replica, key) for replica in targets]
        return max(await first_n(self.options["r"], requests))

    async def write(self, at, key):
        self.versions[key] += 1
        version = self.versions[key]

        requests = [self.write_replica(at, replica, key, version) for replica in self.replicas]
        await first_n(self.options["w"], requests)
        return version, self.now()

    async def read_replica(self, at, replica, key):
        async with self.exchange(at, replica, "read_request", "read_response"):
            return int(await self.replicas[replica].command("ZSCORE", key, "version") or 0)

    async def write_replica(self, at, replica, key, version):
        """Stores a version unless the replica has a newer one."""
        async with self.exchange(at, replica, "write_request", "write_ack"):
            await self.replicas[replica].command("ZADD", key, "GT", version, "version")

    def services(self):
        [replica, *_] = self.replicas.values()
        return {
            "site.servers.service.read": lambda: replica.command("ZSCORE", 0, "version"),
            "site.servers.service.write": lambda: replica.command("ZADD", 0, "GT", 0, "version"),
        }


async def first_n(n, requests):
    """Returns the first `n` results to arrive, leaving the remaining requests running."""
    results = []
    quorum = asyncio.get_running_loop().create_future()

    async def collect(request):
        results.append(await request)
        if len(results) == n:
            quorum.set_result(results.copy())

    for request in requests:
        asyncio.create_task(collect(request))
    return await quorum
