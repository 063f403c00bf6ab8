"""A Redis server and a Sentinel at each location, all behind relays.

Before each write, a client asks the Sentinel at its location for the primary.

A write appends a unique number to the list of its key. So the lists of the last primary show which
writes survived.
"""

import asyncio
import itertools

from testbed import redis
from testbed.failover import lost_share
from testbed.setup import Setup
from testbed.units import seconds

GROUP = "store"
SECONDS_TO_SETTLE = 60
# Sentinel pings once a second, votes, and sees the promotion a second later.
SECONDS_TO_VOTE = 2
# A title of the process would overwrite its environment, in which relays look for its location.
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
        """Starts a server that announces the port of its relay instead of its own."""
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
                down_after_ms=(seconds(self.options["promote_after"]) - SECONDS_TO_VOTE) * 1000,
            )
        )

        command = ["redis-server", configuration, "--sentinel", *KEEP_ENVIRONMENT]
        command += ["--bind", "127.0.0.1", "--port", port, "--dir", folder]
        self.processes.start(name, *command, port=port, at=at)
        return redis.Redis(port)

    async def knows_all_others(self, sentinel):
        known = await sentinel.commands(
            ("SENTINEL", "REPLICAS", GROUP), ("SENTINEL", "SENTINELS", GROUP)
        )
        return all(len(others) == len(self.servers) - 1 for others in known)

    async def wait_for_one_primary(self):
        """Waits until all other servers follow one. Returns that one."""
        async with asyncio.timeout(SECONDS_TO_SETTLE):
            while True:
                for server in self.servers.values():
                    if await self.leads_all_others(server):
                        return server
                await asyncio.sleep(0.1)

    async def leads_all_others(self, server):
        try:
            state = await server.command("INFO", "replication")
        except (EOFError, ConnectionError):
            # A server closes its connections when its role changes.
            return False
        return b"role:master" in state and state.count(b"state=online") == len(self.servers) - 1

    async def primary_for(self, at):
        """The location of the primary, as the Sentinel at a location believes."""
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
        return lost_share(self.commits, surviving, warmup)

    def services(self):
        """The time of a write includes the question to the Sentinel."""
        return {"site.servers.service.write": lambda: self.write(self.options["primary"], 0)}
