"""A single Redis server with remote clients that connect through relays."""

from testbed import redis
from testbed.setup import Setup
from testbed.units import names


class RemoteRedis(Setup):
    async def start(self):
        [at] = self.scenario["namespace"]["store"]["replicas"]
        self.server = redis.start_server(self.processes, at, at=at)

        self.connections = {at: self.server}
        for client in names(self.scenario["client"]["readers"]["at"]):
            port = self.processes.relay(client, at, self.server.port)
            self.connections[client] = redis.Redis(port)

    async def read(self, at, key):
        return int(await self.connections[at].command("GET", key) or 0)

    async def write(self, at, key):
        return await self.connections[at].command("INCR", key), self.now()

    def services(self):
        return {
            "site.server.service.read": lambda: self.server.command("GET", 0),
            "site.server.service.write": lambda: self.server.command("INCR", 0),
        }
