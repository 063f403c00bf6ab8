#!/usr/bin/env python3
"""Tests the user workflow against a real store: measure, `calibrate`, `probe`, and `validate`.

    tools/validation/as_user.py redis-replica postgres nginx-ttl

Each store comes from `setups/` and runs at two locations with an RTT of about 200 ms. Only the
policy and the probe commands' overhead are added to the calibrated scenario by hand. Exits with 0
if every predicted stale read rate matches its measurement.
"""

import argparse
import asyncio
import csv
import json
import pathlib
import statistics
import sys
import tempfile
import tomllib
import typing
from collections.abc import Callable

from testbed import clock, http
from testbed.processes import Processes
from validate import HERE, load_setup

POSTGRES = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), default="postgresql")
PINGS = 100

NETWORK = """\
[network.legs]
request.shifted = { by = "95ms", rest.exponential.mean = "5ms" }
response.shifted = { by = "95ms", rest.exponential.mean = "5ms" }
write_request.shifted = { by = "95ms", rest.exponential.mean = "5ms" }
write_ack.shifted = { by = "95ms", rest.exponential.mean = "5ms" }
"""
REPLICAS = """\
replicas = ["FRA", "SIN"]
replication.primary-backup = { primary = "FRA", fan_out = "log" }
"""
# nginx tracks expiry in whole seconds, so with `proxy_cache_valid 1s`, an entry expires two clock
# ticks after its fill. Reads then miss for 200 ms, and the last miss refills the entry another
# 200 ms later. That leaves an effective TTL of 2 - 0.4 = 1.6 s.
CACHE = """\
replicas = ["FRA"]
replication.single = {}
cache.edge = { ttl = "1.6s", coalesce = false }
"""

# Configures the real servers in the testbed.
REAL_SCENARIO = """\
{network}
[namespace.{namespace}]
keys.count = 1
{policy}
[client.readers]
at = ["SIN"]
"""
# Models those servers as a user would, on top of the `calibrate` output.
USER_SCENARIO = """\
extends = "measured.toml"
duration = "1min"

[namespace.store]
keys.count = 1
{policy}
[client.users]
at = ["FRA", "SIN"]
per_location = true
namespace = "store"
arrivals.poisson = "1/s"
access = "{access_ns}ns"
"""


class ProbeInputs(typing.NamedTuple):
    """The service time file for `edgelag calibrate` and the commands for `edgelag probe`."""

    times: str
    put: str
    get: str


async def run(*command, folder):
    """Runs a command without blocking the in-process servers, and returns its stdout."""
    process = await asyncio.create_subprocess_exec(
        *map(str, command), cwd=folder, stdout=asyncio.subprocess.PIPE
    )
    return (await process.communicate())[0].decode()


async def redis(stores, folder):
    primary = stores.servers["FRA"].port
    replica = stores.servers["SIN"].port

    benchmark = f"redis-benchmark -p {primary} -c 1 -n 5000 -t get,set --csv"
    (folder / "times.csv").write_text(await run(*benchmark.split(), folder=folder))

    return ProbeInputs(
        times="times.csv",
        put=f"redis-cli -p {primary} set {{key}} {{value}}",
        get=f"redis-cli -p {replica} get {{key}}",
    )


async def postgres(stores, folder):
    await stores.local.query("CREATE TABLE probe (key text PRIMARY KEY, value text)")
    primary = f"-h 127.0.0.1 -U postgres -p {stores.servers['FRA'].port}"
    replica = f"-h 127.0.0.1 -U postgres -p {stores.servers['SIN'].port}"

    (folder / "read.sql").write_text("SELECT version FROM item WHERE key = 0")
    options = f"{primary} -n -t 2000 -f read.sql --log postgres"
    await run(POSTGRES / "pgbench", *options.split(), folder=folder)
    [times] = folder.glob("pgbench_log.*")

    put = (
        "INSERT INTO probe VALUES ('{key}', '{value}') "
        "ON CONFLICT (key) DO UPDATE SET value = '{value}'"
    )
    get = "SELECT value FROM probe WHERE key = '{key}'"
    return ProbeInputs(
        times=times.name,
        put=f'{POSTGRES}/psql -X {primary} -c "{put}"',
        get=f'{POSTGRES}/psql -XAt {replica} -c "{get}"',
    )


async def nginx(stores, folder):
    def put(path):
        _, key, value = path.split("/")
        stores.versions[f"/{key}"] = value
        return http.Response(200)

    editor = stores.processes.free_port()
    await http.serve(editor, put)

    columns = ["time_namelookup", "time_connect", "time_pretransfer", "time_starttransfer"]
    row = ",".join("%{" + column + "}" for column in columns) + "\n"
    options = ["-s", "-H", "Connection: close", "-o", "/dev/null", "-w", row]
    pages = f"http://127.0.0.1:{stores.origin.port}/[1-500]"
    times = await run("curl", *options, pages, folder=folder)
    (folder / "times.csv").write_text(",".join(columns) + "\n" + times)

    cache = stores.caches["SIN"].port
    return ProbeInputs(
        times="times.csv",
        put=f"curl -sf http://127.0.0.1:{editor}/{{key}}/{{value}}",
        get=f"curl -sf http://127.0.0.1:{cache}/{{key}}",
    )


class Store(typing.NamedTuple):
    namespace: str  # must match the name that the setup expects
    policy: str  # the handwritten part of the scenario
    prepare: Callable


STORES = {
    "redis-replica": Store("store", REPLICAS, redis),
    "postgres": Store("store", REPLICAS, postgres),
    "nginx-ttl": Store("pages", CACHE, nginx),
}


async def start_echo(processes):
    """Starts a no-op HTTP server in FRA and returns the relay port that reaches it from SIN."""
    port = processes.free_port()
    await http.serve(port, lambda _path: http.Response(200))
    return processes.relay("SIN", "FRA", port)


async def ping(port):
    """Measures RTTs over HTTP, since relays only carry TCP, and formats them as `ping` output."""
    echo = http.Http(port)
    lines = ["PING FRA (127.0.0.1) 56(84) bytes of data."]
    for number in range(1, PINGS + 1):
        start = clock.now()
        await echo.get("/")
        milliseconds = (clock.now() - start) * 1e3
        lines.append(f"64 bytes from FRA: icmp_seq={number} ttl=64 time={milliseconds:.1f} ms")
    return "\n".join(lines) + "\n"


def command_time(path):
    """Returns the probe's median read latency in nanoseconds, which process startup dominates."""
    with open(path) as file:
        reads = [row for row in csv.DictReader(file) if (row["op"], row["ok"]) == ("read", "ok")]
    return statistics.median_low(int(row["end_ns"]) - int(row["start_ns"]) for row in reads)


async def act_as_user(stores, folder, options):
    """Runs the workflow and returns the `stale_rate` result from `edgelag validate`."""

    async def edgelag(*arguments):
        return await run(options.edgelag, *arguments, folder=folder)

    store = STORES[stores.name]
    await stores.start()
    echo = await start_echo(stores.processes)
    times, put, get = await store.prepare(stores, folder)

    stores.processes.start_delays(clock.now())
    (folder / "ping-sin-fra.txt").write_text(await ping(echo))
    await edgelag("calibrate", "ping-sin-fra.txt", times, "-o", "measured.toml")
    await edgelag("probe", "--put", f"FRA={put}", "--get", f"SIN={get}", "--writes", options.writes)

    access_ns = command_time(folder / "probe.csv")
    scenario = USER_SCENARIO.format(policy=store.policy, access_ns=access_ns)
    (folder / "store.toml").write_text(scenario)

    print(await edgelag("validate", "store.toml", "probe.csv"))
    result = json.loads(await edgelag("validate", "store.toml", "probe.csv", "--format", "json"))
    return next(value for value in result["values"] if value["measured"]["metric"] == "stale_rate")


def agrees(name, options):
    """Returns whether the store's predicted stale read rate matches the probe's measurement."""
    store = STORES[name]
    # Configure nginx with the nominal TTL, not the effective one.
    policy = store.policy.replace("1.6s", "1s")
    scenario = REAL_SCENARIO.format(network=NETWORK, namespace=store.namespace, policy=policy)

    with tempfile.TemporaryDirectory() as temporary:
        folder = (options.out or pathlib.Path(temporary)) / name
        folder.mkdir(parents=True)
        path = pathlib.Path(temporary, f"{name}.toml")
        path.write_text(scenario)

        print(name)
        with Processes(path) as processes:
            stores = load_setup(name)(tomllib.loads(scenario), processes)
            stale_reads = clock.run(act_as_user(stores, folder, options))
    return stale_reads["verdict"] == "pass"


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("store", nargs="+", choices=STORES)
    parser.add_argument(
        "--writes", type=int, default=100, help="writes of the probe, one per second"
    )
    parser.add_argument(
        "--out", type=pathlib.Path, help="keep the files in a new folder per store in OUT"
    )
    parser.add_argument(
        "--edgelag", type=pathlib.Path, default=HERE.parent.parent / "target/release/edgelag"
    )
    options = parser.parse_args()
    options.edgelag = options.edgelag.resolve()

    # Build a list so that `all` can't short-circuit and skip stores after a mismatch.
    results = [agrees(name, options) for name in options.store]
    return 0 if all(results) else 1


if __name__ == "__main__":
    sys.exit(main())
