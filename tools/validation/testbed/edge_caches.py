"""Shared scaffolding for HTTP cache setups.

The origin runs inside the testbed, which gives us ground truth for every page version.
"""

import asyncio
import collections
import itertools

from . import http
from .distributions import sampler
from .scenarios import period, scenario_faults
from .setup import Overhead, Setup
from .traffic import Lookup, Traffic
from .units import names, seconds, share

# After serving an expired entry, nginx revalidates it before handling the connection's next
# request. Independent users wouldn't see this head-of-line blocking, so delay reuse (in seconds).
CONNECTION_REUSE_DELAY = 0.1


class EdgeCaches(Setup):
    """Serves the `pages` namespace through a cache per reader location and an optional upper tier.

    Subclasses start the cache processes. Writes go directly to the origin. Flows request
    `/NAMESPACE/KEY`, or `/NAMESPACE/KEY.VERSION` for a specific version.
    """

    # The client-facing tier's name in the scenario's `cache` table.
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
        """Returns each namespace's retention period for superseded versions, in seconds."""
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
        """Starts and registers a cache for `tier` with upstream port `source`. Returns its port."""
        port = self.start_cache(at, tier, source)
        self.caches[at] = http.Http(port, CONNECTION_REUSE_DELAY)
        if "purge" in tier:
            self.purge_delays[at] = tier["purge"].get("delay", "0s")
        return port

    def start_cache(self, at, tier, source):
        """Starts the cache process and returns its port."""
        raise NotImplementedError

    async def remove(self, at, key):
        """Purges `key` from the cache at location `at`."""
        raise NotImplementedError

    def page(self, path):
        """Handles an origin request. The response body is the page's or tombstone's version."""
        self.traffic.origin_requests.append(self.now())
        if self.origin_fails():
            return http.Response(500, b"error")

        key_path, _, url_version = path.partition(".")
        # Compare only for versioned URLs: `as_user.py` stores non-numeric values in `versions`.
        is_unwritten = url_version and int(url_version) > self.versions[key_path]
        status = 404 if is_unwritten or path in self.deleted else 200
        return http.Response(status, str(url_version or self.versions[path]).encode())

    def origin_fails(self):
        """Decides at random whether an active `store-errors` fault fails the current request."""
        for fault in scenario_faults(self.scenario):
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
        """Bumps a page's version and schedules its purges. Returns `(version, commit time)`."""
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
        # Time misses on the cache closest to the origin, so that each one fills a single tier.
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
