#!/usr/bin/env python3
"""Sends requests to `edgelag serve` at a constant rate, and checks that each is answered once, with its own value.

usage: serve-load.py [ADDRESS] [--rate N] [--seconds N] [--keys N] [--clients N] [--idle N]

Start the server with `--clock real --no-traffic`. First puts the keys, 1 KiB each. Then sends nine gets for each put,
from two locations, and prints by how much answers are later than the simulated latency. A request that has to wait for a
free client counts from the time at which it was due. `--idle` opens connections that never send anything.
"""

import argparse
import asyncio
import json
import resource
import time
import urllib.request

parser = argparse.ArgumentParser(
    description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
)
parser.add_argument("address", nargs="?", default="127.0.0.1:9100")
parser.add_argument("--rate", type=int, default=1000, help="requests per second")
parser.add_argument("--seconds", type=int, default=60)
parser.add_argument("--keys", type=int, default=10_000)
parser.add_argument("--clients", type=int, default=200, help="connections")
parser.add_argument("--idle", type=int, default=0, help="connections without requests")
args = parser.parse_args()
host, port = args.address.rsplit(":", 1)
# The usual limit is 1,024 files.
_, most = resource.getrlimit(resource.RLIMIT_NOFILE)
resource.setrlimit(resource.RLIMIT_NOFILE, (most, most))


def control(path):
    with urllib.request.urlopen(f"http://{args.address}/edgelag/{path}") as answer:
        return json.load(answer)


def value(key):
    return f"{key}:".encode().ljust(1024, b".")


class Client:
    """A connection that waits for each answer before the next request."""

    async def connect(self):
        self.reader, self.writer = await asyncio.open_connection(host, port)
        return self

    async def request(self, method, key, location):
        body = value(key) if method == "PUT" else b""
        head = f"{method} /{key} HTTP/1.1\r\nHost: {args.address}\r\nEL-Location: {location}\r\nContent-Length: {len(body)}\r\n\r\n"
        self.writer.write(head.encode() + body)
        status, *lines = (await self.reader.readuntil(b"\r\n\r\n")).decode().strip().split("\r\n")
        headers = {name.lower(): text for name, text in (line.split(": ", 1) for line in lines)}
        content = await self.reader.readexactly(int(headers["content-length"]))
        return int(status.split()[1]), headers, content


async def main():
    places = [entry["location"] for entry in control("map?key=any")]
    earlier = len(control("log"))
    locations = [places[0], places[-1]]
    idle = [await asyncio.open_connection(host, port) for _ in range(args.idle)]
    free = asyncio.Queue()
    for client in await asyncio.gather(*(Client().connect() for _ in range(args.clients))):
        free.put_nowait(client)
    ids, late, problems = set(), [], []

    async def send(method, key, location, due):
        client = await free.get()
        status, headers, content = await client.request(method, key, location)
        elapsed_ms = (time.perf_counter() - due) * 1e3
        free.put_nowait(client)
        # A replica may not have received the value yet.
        is_stale = status == 404 and "el-stale" in headers
        if not is_stale and (status != 200 or (method == "GET" and content != value(key))):
            problems.append(f"{method} {key}: status {status}, {content[:20]}")
        # Rejected requests have no number.
        if (number := headers.get("el-id")) in ids:
            problems.append(f"{method} {key}: answered twice")
        if number is not None:
            ids.add(number)
        return elapsed_ms - float(headers.get("el-latency-ms", 0))

    await asyncio.gather(
        *(send("PUT", key, locations[0], time.perf_counter()) for key in range(args.keys))
    )
    print(f"put {args.keys} keys of 1 KiB")
    # A key accepts one write per second.
    await asyncio.sleep(1.5)

    async def timed(*request):
        late.append(await send(*request))

    begun, running = time.perf_counter(), set()
    for number in range(args.rate * args.seconds):
        due = begun + number / args.rate
        if (wait := due - time.perf_counter()) > 0:
            await asyncio.sleep(wait)
        method = "PUT" if number % 10 == 0 else "GET"
        task = asyncio.create_task(
            timed(method, number * 7919 % args.keys, locations[number % 2], due)
        )
        running.add(task)
        task.add_done_callback(running.discard)
    await asyncio.gather(*running)
    elapsed = time.perf_counter() - begun
    late.sort()
    shares = {
        name: late[int(len(late) * share)]
        for name, share in [("median", 0.5), ("p99", 0.99), ("p99.9", 0.999)]
    }
    print(
        f"{len(late)} requests in {elapsed:.1f} s; later than simulated by "
        + ", ".join(f"{name} {ms:.2f} ms" for name, ms in shares.items())
    )
    total = args.keys + args.rate * args.seconds
    logged = len(control("log")) - earlier
    if len(ids) != total or logged != total:
        problems.append(
            f"sent {total} requests, received {len(ids)} answers, the server has logged {logged}"
        )
    print("\n".join(problems[:10]) or "each request was answered once, with its own value")
    for _, writer in idle:
        writer.close()
    return bool(problems)


raise SystemExit(asyncio.run(main()))
