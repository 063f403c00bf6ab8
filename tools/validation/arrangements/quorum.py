"""Redis servers without a leader. Clients coordinate reads and writes as in Dynamo: they ask several replicas, wait for
the first answers, and use the newest value."""

import asyncio
import collections

from testbed.arrangement import Arrangement
from testbed.redis import Redis


class Quorum(Arrangement):
    async def start(self):
        store = self.scenario["namespace"]["store"]
        self.options = store["replication"]["quorum"]
        self.replicas = {at: Redis(self.start_redis(at)) for at in store["replicas"]}
        self.versions = collections.Counter()

    def start_redis(self, at):
        port, folder = self.processes.free_port(), self.processes.subfolder(at)
        self.processes.start(
            at,
            "redis-server",
            "--bind",
            "127.0.0.1",
            "--port",
            port,
            "--dir",
            folder,
            "--save",
            "",
            port=port,
            at=at,
        )
        return port

    async def read(self, at, key):
        asked = list(self.replicas)
        if self.options.get("reads_to") == "random":
            asked = self.network.random.sample(asked, self.options["r"])
        return max(
            await first(
                self.options["r"], (self.read_replica(at, replica, key) for replica in asked)
            )
        )

    async def write(self, at, key):
        self.versions[key] += 1
        version = self.versions[key]
        await first(
            self.options["w"],
            (self.write_replica(at, replica, key, version) for replica in self.replicas),
        )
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
            "site.servers.service.replica_read": lambda: replica.command("ZSCORE", 0, "version"),
            "site.servers.service.replica_write": lambda: replica.command(
                "ZADD", 0, "GT", 0, "version"
            ),
        }


async def first(number, requests):
    """The results of the first requests that finish. The others continue."""
    results, enough = [], asyncio.get_running_loop().create_future()

    async def collect(request):
        results.append(await request)
        if len(results) == number:
            enough.set_result(results.copy())

    for request in requests:
        asyncio.create_task(collect(request))
    return await enough
