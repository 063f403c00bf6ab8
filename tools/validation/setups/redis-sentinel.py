"""Redis failover, with one server and one Sentinel per location, all behind relays.

Clients look up the primary through their local Sentinel before every write.

To detect lost writes, each key is a list and each write appends a unique ID. Any ID missing from
the final primary was lost.
"""

import asyncio
import itertools

from testbed import redis
from testbed.failover import lost_write_fraction
from testbed.setup import Setup
from testbed.units import seconds

GROUP = "store"
SETTLE_TIMEOUT_SECONDS = 60
# Sentinel pings only once a second and, after the vote, takes another second to see the promotion.
FAILOVER_OVERHEAD_SECONDS = 2
# Setting the process title clobbers the environment, which relays read to locate the process.
KEEP_ENVIRONMENT = ["--set-proc-title", "no"]

SENTINEL_CONFIGURATION = """\
sentinel announce-port {relay}
sentinel monitor {group} 127.0.0.1 {primary} {majority}
sentinel down-after-milliseconds {group} {down_after_ms:.0f}
"""


class RedisWithSentinel(Setup):
    async def start(self):
        self.store = self.scenario["namespace"]["store"]
        self.options = self.store["replication"]["primary-backup"]
        self.numbers = itertools.count()
        self.commits = {}

        ports = {at: self.processes.free_port() for at in self.store["replicas"]}
        self.relays = {at: self.processes.relay("anybody", at, port) for at, port in ports.items()}
        self.servers = {at: self.start_redis(at, port) for at, port in ports.items()}
        await self.wait_for_one_primary()

        self.sentinels = {at: self.start_sentinel(at) for at in ports}
        for sentinel in self.sentinels.values():
            while not await self.knows_all_others(sentinel):
                await asyncio.sleep(0.1)

    def start_redis(self, at, port):
        """Starts a server that advertises its relay's port, so peers can't bypass the relay."""
        options = [*KEEP_ENVIRONMENT, "--repl-diskless-sync-delay", 0]
        options += ["--replica-announce-port", self.relays[at]]

        primary = self.options["primary"]
        if at != primary:
            options += ["--replicaof", "127.0.0.1", self.relays[primary]]
        if fence_after := self.options.get("fence_after"):
            options += ["--min-replicas-to-write", 1]
            options += ["--min-replicas-max-lag", round(seconds(fence_after))]

        return redis.start_server(self.processes, at, *options, port=port, at=at)

    def start_sentinel(self, at):
        name = f"sentinel-{at}"
        port = self.processes.free_port()
        folder = self.processes.subfolder(name)

        configuration = folder / "sentinel.conf"
        configuration.write_text(
            SENTINEL_CONFIGURATION.format(
                relay=self.processes.relay("anybody", at, port),
                group=GROUP,
                primary=self.relays[self.options["primary"]],
                majority=len(self.servers) // 2 + 1,
                down_after_ms=(seconds(self.options["promote_after"]) - FAILOVER_OVERHEAD_SECONDS)
                * 1000,
            )
        )

        command = ["redis-server", configuration, "--sentinel", *KEEP_ENVIRONMENT]
        command += ["--bind", "127.0.0.1", "--port", port, "--dir", folder]
        self.processes.start(name, *command, port=port, at=at)
        return redis.Redis(port)

    async def knows_all_others(self, sentinel):
        peer_lists = await sentinel.commands(
            ("SENTINEL", "REPLICAS", GROUP), ("SENTINEL", "SENTINELS", GROUP)
        )
        return all(len(peers) == len(self.servers) - 1 for peers in peer_lists)

    async def wait_for_one_primary(self):
        """Waits for all servers to converge on a single primary, and returns it."""
        async with asyncio.timeout(SETTLE_TIMEOUT_SECONDS):
            while True:
                for server in self.servers.values():
                    if await self.leads_all_others(server):
                        return server
                await asyncio.sleep(0.1)

    async def leads_all_others(self, server):
        try:
            state = await server.command("INFO", "replication")
        except (EOFError, ConnectionError):
            # Redis drops client connections on a role change.
            return False
        return b"role:master" in state and state.count(b"state=online") == len(self.servers) - 1

    async def primary_for(self, at):
        """Returns the primary's location according to the Sentinel at location `at`."""
        _, port = await self.sentinels[at].command("SENTINEL", "GET-MASTER-ADDR-BY-NAME", GROUP)
        return next(location for location, relay in self.relays.items() if relay == int(port))

    async def write(self, at, key):
        primary = await self.primary_for(at)
        number = next(self.numbers)
        async with self.exchange(at, primary):
            version = await self.servers[primary].command("RPUSH", key, number)
            self.commits[number] = self.now()
        return version, self.commits[number]

    async def lost_writes(self, warmup):
        primary = await self.wait_for_one_primary()
        keys = range(self.store["keys"]["count"])
        lists = await primary.commands(*(("LRANGE", key, 0, -1) for key in keys))

        surviving = {int(number) for numbers in lists for number in numbers}
        return lost_write_fraction(self.commits, surviving, warmup)

    def services(self):
        """Returns the calibration request. The write time includes the Sentinel lookup."""
        return {"site.servers.service.write": lambda: self.write(self.options["primary"], 0)}
