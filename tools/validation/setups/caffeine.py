"""Java applications that cache origin pages in process with Caffeine."""

import pathlib

from testbed.edge_caches import EdgeCaches
from testbed.processes import MissingProgram
from testbed.units import seconds

APPLICATION = pathlib.Path(__file__).with_name("Application.java")
LIBRARY = pathlib.Path("/usr/share/java/caffeine.jar")
OPTIONS = [
    # Minimize GC and JIT threads, which compete with the testbed for CPU.
    "-XX:+UseSerialGC",
    "-XX:TieredStopAtLevel=1",
    # Disable Nagle's algorithm and keep connections alive.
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
        """Yields the CaffeineSpec options that implement `tier`."""
        # Loading a key locks its hash bin. Presize the table so that loads for different keys don't
        # block each other.
        yield f"initialCapacity={self.scenario['namespace']['pages']['keys']['count']}"

        if "ttl" in tier:
            yield f"expireAfterWrite={whole_seconds(tier['ttl'])}s"
        if "sliding_ttl" in tier:
            yield f"expireAfterAccess={whole_seconds(tier['sliding_ttl'])}s"
        if "refresh_ahead" in tier:
            age = whole_seconds(tier["ttl"]) - whole_seconds(tier["refresh_ahead"])
            yield f"refreshAfterWrite={age}s"

    def services(self):
        """Calibrates only the origin, because edgelag models local cache hits as instantaneous."""
        return {"site.origin.service.read": lambda: self.origin.get("/0")}


def whole_seconds(text):
    """Parses a duration, rejecting fractional seconds because CaffeineSpec can't express them."""
    time = seconds(text)
    if time != int(time):
        raise ValueError(f"Caffeine needs whole seconds, not {text}")
    return int(time)
