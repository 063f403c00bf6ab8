"""Java applications that keep the pages of an origin in their own memory, with Caffeine."""

import pathlib

from testbed.edge_caches import EdgeCaches
from testbed.processes import MissingProgram
from testbed.units import seconds

APPLICATION = pathlib.Path(__file__).with_name("Application.java")
LIBRARY = pathlib.Path("/usr/share/java/caffeine.jar")
OPTIONS = [
    # Few threads in the background, which would compete with the testbed.
    "-XX:+UseSerialGC",
    "-XX:TieredStopAtLevel=1",
    # Answers leave at once, and connections stay open.
    "-Dsun.net.httpserver.nodelay=true",
    "-Dsun.net.httpserver.idleInterval=3600",
    "-Dhttp.maxConnections=100",
]


class Caffeine(EdgeCaches):
    first_tier = "local"

    def start_cache(self, at, tier, source):
        if not LIBRARY.exists():
            raise MissingProgram("libcaffeine-java is not installed")

        port = self.processes.free_port()
        spec = ",".join(self.rules(tier))
        command = ["java", *OPTIONS, "-cp", LIBRARY, APPLICATION, port, source, spec]
        self.processes.start(at, *command, port=port)
        return port

    def rules(self, tier):
        """The settings of Caffeine for the rules of a tier."""
        # A load locks a bin of the hash table. With room for all keys, no key waits for the load of
        # another one.
        yield f"initialCapacity={self.scenario['namespace']['pages']['keys']['count']}"

        if "ttl" in tier:
            yield f"expireAfterWrite={whole_seconds(tier['ttl'])}s"
        if "sliding_ttl" in tier:
            yield f"expireAfterAccess={whole_seconds(tier['sliding_ttl'])}s"
        if "refresh_ahead" in tier:
            age = whole_seconds(tier["ttl"]) - whole_seconds(tier["refresh_ahead"])
            yield f"refreshAfterWrite={age}s"

    def services(self):
        """Only the origin: in edgelag, a hit in a local cache takes no time."""
        return {"site.origin.service.read": lambda: self.origin.get("/0")}


def whole_seconds(text):
    """A time for CaffeineSpec, which has no unit below the second."""
    time = seconds(text)
    if time != int(time):
        raise ValueError(f"Caffeine needs whole seconds, not {text}")
    return int(time)
