"""A Redis primary, and replicas that follow it or one another through relays."""

import asyncio

from testbed.arrangement import Arrangement
from testbed.redis import Redis


class RedisReplicas(Arrangement):
    async def start(self):
        store = self.scenario["namespace"]["store"]
        options = store["replication"]["primary-backup"]
        self.restarts = any(
            "site-down" in fault["what"] for fault in self.scenario.get("fault", {}).values()
        )
        self.awaited_replicas = options.get("mode", {}).get("semi-synchronous", 0)
        primary, *replicas = store["replicas"]
        self.servers = {primary: self.start_redis(primary)}
        source = primary
        for replica in replicas:
            stream = self.processes.relay(
                source,
                replica,
                self.servers[source].port,
                sends="write_ack",
                receives="write_request",
            )
            self.servers[replica] = self.start_redis(replica, "--replicaof", "127.0.0.1", stream)
            while b"master_link_status:up" not in await self.servers[replica].command(
                "INFO", "replication"
            ):
                await asyncio.sleep(0.05)
            if "tree" in options["fan_out"]:
                source = replica

    def start_redis(self, at, *options):
        """Starts a server. It keeps its data if its location fails, in a log of commands."""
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
            "--appendonly",
            "yes" if self.restarts else "no",
            "--repl-diskless-sync-delay",
            0,
            *options,
            port=port,
            at=at,
        )
        return Redis(port)

    async def read(self, at, key):
        return int(await self.servers[at].command("GET", key) or 0)

    async def write(self, at, key):
        commands = [("INCR", key)]
        if self.awaited_replicas:
            commands.append(("WAIT", self.awaited_replicas, 0))
        version, *_ = await self.servers[at].commands(*commands)
        return version, self.now()

    def services(self):
        return {
            "site.servers.service.replica_read": lambda: self.read("replica-1", 0),
            "site.servers.service.replica_write": lambda: self.servers["primary"].command(
                "INCR", 0
            ),
        }
