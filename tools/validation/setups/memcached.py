"""The cache-aside pattern, with memcached as the cache and Redis as the database.

Applications fill the cache on a miss and invalidate the key on a write.
"""

import asyncio

from testbed import redis
from testbed.distributions import sampler
from testbed.memcached import Memcached
from testbed.setup import Setup
from testbed.units import names

# TTL of the placeholder entry that the first miss creates when leases are enabled.
LEASE_SECONDS = 30


class CacheAside(Setup):
    async def start(self):
        store = self.scenario["namespace"]["store"]
        self.purge = store["cache"]["edge"]["purge"]
        self.database = redis.start_server(self.processes, "database")

        locations = names(self.scenario["client"]["readers"]["at"])
        self.caches = {at: self.start_memcached(at) for at in locations}
        # In-flight database fetches, keyed by (location, key).
        self.fetches = {}

    def start_memcached(self, at):
        port = self.processes.free_port()
        command = f"memcached -u root -l 127.0.0.1 -p {port} -U 0 -t 1"
        self.processes.start(at, *command.split(), port=port)
        return Memcached(port)

    async def read(self, at, key):
        """Reads a key from the cache, coalescing a location's concurrent misses into one fetch."""
        token = None
        if (at, key) not in self.fetches:
            token, value = await self.look_up(at, key)
            if value:
                return int(value)

        # Check again: another read may have started a fetch during the lookup.
        if (at, key) not in self.fetches:
            self.fetches[at, key] = asyncio.create_task(self.fetch(at, key, token))
        return await self.fetches[at, key]

    async def look_up(self, at, key):
        """Returns `(lease token, cached value)`. The token is `None` if leases are disabled."""
        lease = f" c N{LEASE_SECONDS}" if self.purge.get("lease") else ""
        flags, value = await self.caches[at].command(f"mg {key} v{lease}")

        for flag in flags:
            if flag.startswith("c"):
                return flag.removeprefix("c"), value
        return None, value

    async def fetch(self, at, key, token):
        """Fills the cache from the database and returns the key's version.

        With a lease token, the fill is a compare-and-swap that fails if the key was invalidated.
        """
        async with self.exchange(at, "database"):
            version = await self.read_database(key)

        condition = f" C{token}" if token else ""
        await self.caches[at].command(f"ms {key} {len(str(version))}{condition}", version)
        del self.fetches[at, key]
        return version

    async def read_database(self, key):
        return int(await self.database.command("GET", key) or 0)

    async def write(self, at, key):
        async with self.exchange(at, "database"):
            version = await self.database.command("INCR", key)
            committed = self.now()
            for cache in self.caches:
                asyncio.create_task(self.delete_entry(cache, key))
        return version, committed

    async def delete_entry(self, at, key):
        await self.message("database", at, "request")
        await asyncio.sleep(sampler(self.purge.get("delay", "0s"))(self.network.random))
        await self.caches[at].command(f"md {key}")

    def services(self):
        [cache, *_] = self.caches.values()
        return {
            "site.applications.service.hit": lambda: cache.command("mg 0 v"),
            "site.database.service.read": lambda: self.read_database(0),
            "site.database.service.write": lambda: self.database.command("INCR", 0),
        }
