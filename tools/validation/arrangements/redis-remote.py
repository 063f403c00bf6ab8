"""A Redis server, and clients elsewhere that reach it through relays."""

from testbed.arrangement import Arrangement
from testbed.redis import Redis
from testbed.units import names


class RemoteRedis(Arrangement):
    async def start(self):
        [at] = self.scenario["namespace"]["store"]["replicas"]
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
        self.server = Redis(port)
        clients = names(self.scenario["client"]["readers"]["at"])
        self.connections = {
            at: self.server,
            **{client: Redis(self.processes.relay(client, at, port)) for client in clients},
        }

    async def read(self, at, key):
        return int(await self.connections[at].command("GET", key) or 0)

    async def write(self, at, key):
        return await self.connections[at].command("INCR", key), self.now()

    def services(self):
        return {
            "site.server.service.replica_read": lambda: self.server.command("GET", 0),
            "site.server.service.replica_write": lambda: self.server.command("INCR", 0),
        }
