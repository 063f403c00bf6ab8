"""The base of setups with HTTP caches.

The origin is part of the testbed, and so knows each version exactly.
"""

import asyncio
import collections
import itertools

from . import http
from .distributions import sampler
from .scenarios import faults_of, period
from .setup import Overhead, Setup
from .traffic import Lookup, Traffic
from .units import names, seconds, share

# After an answer from an expired entry, nginx renews the entry before it answers the next request
# on the connection. The readers are different users, so they do not wait for this.
PAUSE_OF_CONNECTIONS = 0.1


class EdgeCaches(Setup):
    """Caches of the namespace `pages`: one at each location of readers, and perhaps an upper one.

    Subclasses start them. Editors write at the origin. Flows have a folder for each namespace, in
    which `KEY.VERSION` names one version.
    """

    # The table of the scenario with the rules of the caches that the readers ask.
    first_tier = "edge"

    async def start(self):
        self.traffic = Traffic()
        self.versions = collections.Counter()
        self.deleted = set()
        self.keep = self.keep_times()

        port = self.processes.free_port()
        self.server = await http.serve(port, self.page)
        self.origin = http.Http(port)

        self.caches = {}
        self.purge_delays = {}
        self.start_tiers()

    def keep_times(self):
        """For how many seconds the origin keeps a replaced version, by namespace."""
        times = {}
        for client in self.scenario["client"].values():
            for step in client.get("steps", []):
                if "keep" in step:
                    times[step["read"]] = seconds(step["keep"])
        return times

    def start_tiers(self):
        """Starts the upper cache, if there is one, and the edge caches in front of it."""
        pages = self.scenario["namespace"]["pages"]
        [source] = pages["replicas"]
        port = self.origin.port

        if upper := pages["cache"].get("upper"):
            [at] = upper["at"]
            port = self.add_cache(at, upper, self.processes.relay(at, source, port))
            source = at

        readers = self.scenario["client"].get("readers") or self.scenario["site"]["edges"]
        self.edges = names(readers["at"])
        tier = pages["cache"][self.first_tier]
        for at in self.edges:
            self.add_cache(at, tier, self.processes.relay(at, source, port))

    def add_cache(self, at, tier, source):
        """Starts a cache with the rules of a tier in front of the port `source`.

        Returns its port.
        """
        port = self.start_cache(at, tier, source)
        self.caches[at] = http.Http(port, PAUSE_OF_CONNECTIONS)
        if "purge" in tier:
            self.purge_delays[at] = tier["purge"].get("delay", "0s")
        return port

    def start_cache(self, at, tier, source):
        """Starts the program of a cache. Returns its port."""
        raise NotImplementedError

    async def remove(self, at, key):
        """Removes a page from the cache at a location."""
        raise NotImplementedError

    def page(self, path):
        """The answer of the origin: the version of the page, or of its deletion."""
        self.traffic.origin_requests.append(self.now())
        if self.origin_fails():
            return http.Response(500, b"error")

        path_of_key, _, named = path.partition(".")
        # Only a named version must be a number: `as_user.py` stores the texts of a probe.
        is_unwritten = named and int(named) > self.versions[path_of_key]
        status = 404 if is_unwritten or path in self.deleted else 200
        return http.Response(status, str(named or self.versions[path]).encode())

    def origin_fails(self):
        """Whether the origin answers a request that arrives now with an error."""
        for fault in faults_of(self.scenario):
            errors = fault["what"].get("store-errors")
            start, end = period(fault)
            is_active = errors and start <= self.now() < end
            if is_active and self.network.random.random() < share(errors.get("share", 1)):
                return True
        return False

    async def read(self, at, key):
        start = self.now()
        response = await self.caches[at].get(f"/{key}")
        if "x-cache" in response.headers:
            self.traffic.lookups.append(Lookup(start, response.headers["x-cache"] == "HIT"))
        return int(response.body)

    def key(self, namespace, item):
        return f"{namespace}/{item}"

    async def has_version(self, at, key, version):
        response = await self.caches[at].get(f"/{key}.{version}")
        if response.status not in (200, 404):
            raise RuntimeError(f"the cache answers with the status {response.status}")
        return response.status == 200

    async def write(self, at, key):
        committed = self.commit(at, key)
        self.deleted.discard(f"/{key}")
        return committed

    async def delete(self, at, key):
        committed = self.commit(at, key)
        self.deleted.add(f"/{key}")
        return committed

    def commit(self, at, key):
        """Makes the next version of a page, and starts its purges. Returns what `write` returns."""
        if self.origin_fails():
            raise RuntimeError("the origin answers with an error")

        path = f"/{key}"
        namespace = str(key).partition("/")[0]
        if namespace in self.keep:
            replaced = f"{path}.{self.versions[path]}"
            asyncio.get_running_loop().call_later(self.keep[namespace], self.deleted.add, replaced)

        self.versions[path] += 1
        for cache in self.purge_delays:
            asyncio.create_task(self.purge_page(at, cache, key))
        return self.versions[path], self.now()

    async def purge_page(self, at, cache, key):
        await self.message(at, cache, "request")
        await asyncio.sleep(sampler(self.purge_delays[cache])(self.network.random))
        await self.remove(cache, key)

    def services(self):
        [edge, *_] = self.edges
        # A miss in the cache next to the origin fills only one tier.
        [innermost, *_] = self.caches
        unused_keys = itertools.count(-1, -1)

        def miss():
            return self.read(innermost, next(unused_keys))

        def read_origin():
            return self.origin.get("/0")

        return {
            "site.edges.service.hit": lambda: self.read(edge, 0),
            "site.edges.service.fill": Overhead(miss, read_origin),
            "site.origin.service.read": read_origin,
        }
