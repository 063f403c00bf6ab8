"""Redis replication through relays, either directly from the primary or chained."""

import asyncio

from testbed import redis
from testbed.scenarios import scenario_faults
from testbed.setup import Setup


class RedisReplicas(Setup):
    async def start(self):
        store = self.scenario["namespace"]["store"]
        options = store["replication"]["primary-backup"]
        self.restarts = any(
            "site-down" in fault["what"] for fault in scenario_faults(self.scenario)
        )
        self.awaited_replicas = options.get("mode", {}).get("semi-synchronous", 0)

        primary, *replicas = store["replicas"]
        self.servers = {primary: self.start_redis(primary)}
        source = primary
        for replica in replicas:
            self.servers[replica] = await self.start_replica(replica, source)
            if "tree" in options["fan_out"]:
                source = replica

    async def start_replica(self, at, source):
        """Starts a replica of `source` and waits for the replication link to come up."""
        port = self.servers[source].port
        stream = self.processes.relay(source, at, port, sends="write_ack", receives="write_request")
        server = self.start_redis(at, "--replicaof", "127.0.0.1", stream)

        while b"master_link_status:up" not in await server.command("INFO", "replication"):
            await asyncio.sleep(0.05)
        return server

    def start_redis(self, at, *options):
        """Starts a server, enabling AOF persistence if the scenario has a location outage."""
        append_only = "yes" if self.restarts else "no"
        common = ["--appendonly", append_only, "--repl-diskless-sync-delay", 0]
        return redis.start_server(self.processes, at, *common, *options, at=at)

    async def read(self, at, key):
        return int(await self.servers[at].command("GET", key) or 0)

    async def write(self, at, key):
        commands = [("INCR", key)]
        if self.awaited_replicas:
            commands.append(("WAIT", self.awaited_replicas, 0))
        version, *_ = await self.servers[at].commands(*commands)
        return version, self.now()

    def services(self):
        primary = self.servers["primary"]
        return {
            "site.servers.service.read": lambda: self.read("replica-1", 0),
            "site.servers.service.write": lambda: primary.command("INCR", 0),
        }
