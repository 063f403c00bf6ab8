#!/usr/bin/env python3
"""Goes the way of a user with Redis, PostgreSQL and nginx: measure, `calibrate`, `probe`, `validate`.

    tools/validation/as_user.py redis-replica postgres nginx-ttl

The stores are those of the arrangements, at two locations with a round trip of about 200 ms. Of the scenario, only the
policy and the time of the commands are written by hand.
The exit code is 0 if all shares of stale reads agree.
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
from testbed import clock, http
from testbed.processes import Processes
from validate import HERE, load_arrangement

POSTGRES = max(pathlib.Path("/usr/lib/postgresql").glob("*/bin"), default="postgresql")
DELAY = 'shifted = { by = "95ms", rest.exponential.mean = "5ms" }'
NETWORK = "[network.legs]\n" + "".join(
    f"{leg}.{DELAY}\n" for leg in ("request", "response", "write_request", "write_ack")
)
REPLICAS = (
    'replicas = ["FRA", "SIN"]\nreplication.primary-backup = { primary = "FRA", fan_out = "log" }\n'
)
# nginx counts whole seconds: `proxy_cache_valid 1s` ends at the second full second after a fill. Reads then miss for 200 ms,
# and the last of them fills the cache 200 ms later. So an entry lives 1.6 s.
CACHE = (
    'replicas = ["FRA"]\nreplication.single = {}\ncache.edge = { ttl = "1.6s", coalesce = false }\n'
)
PINGS = 100


async def run(*command, folder):
    """Runs a program while the servers of this process answer. Returns its output."""
    process = await asyncio.create_subprocess_exec(
        *map(str, command), cwd=folder, stdout=asyncio.subprocess.PIPE
    )
    return (await process.communicate())[0].decode()


async def redis(stores, folder):
    """Measures service times into a file. Returns its name, and the commands that write and read."""
    primary, replica = (stores.servers[at].port for at in ("FRA", "SIN"))
    times = await run(
        "redis-benchmark", "-p", primary, *"-c 1 -n 5000 -t get,set --csv".split(), folder=folder
    )
    (folder / "times.csv").write_text(times)
    return (
        "times.csv",
        f"redis-cli -p {primary} set {{key}} {{value}}",
        f"redis-cli -p {replica} get {{key}}",
    )


async def postgres(stores, folder):
    await stores.local.query("CREATE TABLE probe (key text PRIMARY KEY, value text)")
    primary, replica = (
        f"-h 127.0.0.1 -U postgres -p {stores.servers[at].port}" for at in ("FRA", "SIN")
    )
    (folder / "read.sql").write_text("SELECT version FROM item WHERE key = 0")
    await run(
        POSTGRES / "pgbench",
        *primary.split(),
        *"-n -t 2000 -f read.sql --log postgres".split(),
        folder=folder,
    )
    put = "INSERT INTO probe VALUES ('{key}', '{value}') ON CONFLICT (key) DO UPDATE SET value = '{value}'"
    get = "SELECT value FROM probe WHERE key = '{key}'"
    [times] = folder.glob("pgbench_log.*")
    return (
        times.name,
        f'{POSTGRES}/psql -X {primary} -c "{put}"',
        f'{POSTGRES}/psql -XAt {replica} -c "{get}"',
    )


async def nginx(stores, folder):
    def put(path):
        _, key, value = path.split("/")
        stores.versions[f"/{key}"] = value
        return 200, {}, b""

    port = stores.processes.free_port()
    await http.serve(port, put)
    columns = "time_namelookup", "time_connect", "time_pretransfer", "time_starttransfer"
    row = ",".join(f"%{{{column}}}" for column in columns) + "\n"
    pages = f"http://127.0.0.1:{stores.origin.port}/[1-500]"
    times = await run(
        "curl", "-s", "-H", "Connection: close", "-o", "/dev/null", "-w", row, pages, folder=folder
    )
    (folder / "times.csv").write_text(",".join(columns) + "\n" + times)
    cache = stores.caches["SIN"].port
    return (
        "times.csv",
        f"curl -sf http://127.0.0.1:{port}/{{key}}/{{value}}",
        f"curl -sf http://127.0.0.1:{cache}/{{key}}",
    )


# For each arrangement: its namespace, what the user writes by hand, and how the user measures.
STORES = {
    "redis-replica": ("store", REPLICAS, redis),
    "postgres": ("store", REPLICAS, postgres),
    "nginx-ttl": ("pages", CACHE, nginx),
}


async def ping(port):
    """Round trips through a relay, written as ping does. Relays pass only TCP."""
    echo, lines = http.Http(port), ["PING FRA (127.0.0.1) 56(84) bytes of data."]
    for number in range(1, PINGS + 1):
        start = clock.now()
        await echo.get("/")
        lines.append(
            f"64 bytes from FRA: icmp_seq={number} ttl=64 time={(clock.now() - start) * 1e3:.1f} ms"
        )
    return "\n".join(lines) + "\n"


def command_time(path):
    """The median time of a read in nanoseconds. Nearly all of it is the start of its command."""
    with open(path) as file:
        reads = [row for row in csv.DictReader(file) if (row["op"], row["ok"]) == ("read", "ok")]
    return statistics.median_low(int(row["end_ns"]) - int(row["start_ns"]) for row in reads)


async def go(stores, folder, options):
    """Returns the share of stale reads as `validate` reports it."""
    _, by_hand, measure = STORES[stores.name]
    await stores.start()
    echo = stores.processes.free_port()
    await http.serve(echo, lambda _: (200, {}, b""))
    echo = stores.processes.relay("SIN", "FRA", echo)
    times, put, get = await measure(stores, folder)
    stores.processes.start_delays(clock.now())
    (folder / "ping-sin-fra.txt").write_text(await ping(echo))

    async def edgelag(*arguments):
        return await run(options.edgelag, *arguments, folder=folder)

    await edgelag("calibrate", "ping-sin-fra.txt", times, "-o", "measured.toml")
    await edgelag("probe", "--put", f"FRA={put}", "--get", f"SIN={get}", "--writes", options.writes)
    (folder / "store.toml").write_text(
        f'extends = "measured.toml"\nhorizon = "1min"\n[namespace.store]\nkeys.count = 1\n{by_hand}'
        '[client.users]\nat = ["FRA", "SIN"]\nnamespace = "store"\narrivals.poisson = "1/s"\n'
        f'access = "{command_time(folder / "probe.csv")}ns"\n'
    )
    print(await edgelag("validate", "store.toml", "probe.csv"))
    values = json.loads(await edgelag("validate", "store.toml", "probe.csv", "--format", "json"))[
        "values"
    ]
    return next(value for value in values if value["measured"]["metric"] == "stale_rate")


def agrees(name, options):
    namespace, by_hand, _ = STORES[name]
    by_hand = by_hand.replace("1.6s", "1s")
    text = f'{NETWORK}[namespace.{namespace}]\nkeys.count = 1\n{by_hand}[client.readers]\nat = ["SIN"]\n'
    with tempfile.TemporaryDirectory() as temporary:
        folder = (options.out or pathlib.Path(temporary)) / name
        folder.mkdir(parents=True)
        path = pathlib.Path(temporary, f"{name}.toml")
        path.write_text(text)
        print(name)
        with Processes(path) as processes:
            stores = load_arrangement(name)(tomllib.loads(text), processes)
            return clock.run(go(stores, folder, options))["verdict"] == "pass"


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
    return 0 if all([agrees(name, options) for name in options.store]) else 1


if __name__ == "__main__":
    sys.exit(main())
