"""An open-loop load generator, for capacity.py.

Requests start on schedule whether or not earlier ones have finished, and latency counts from the
scheduled time. That avoids coordinated omission.
"""

import asyncio
import statistics
import typing

from . import clock

QUANTILE_LEVELS = [step / 50 for step in range(50)] + [0.99, 0.995, 0.998, 0.999, 1]


class Request(typing.NamedTuple):
    """A completed request. Times are in seconds, and `start` is relative to the load's start."""

    start: float
    latency: float


def poisson_times(rng, stages):
    """Returns arrival times for consecutive stages, each given as (rate, seconds)."""
    times, stage_start = [], 0.0
    for rate, seconds in stages:
        time = stage_start
        while (time := time + rng.expovariate(rate)) < stage_start + seconds:
            times.append(time)
        stage_start += seconds
    return times


async def offer(send, times):
    """Calls `send` at each time, and returns a `Request` for each call."""
    origin = clock.now()

    async def timed(start):
        await send()
        return Request(start, clock.now() - origin - start)

    tasks = []
    for start in times:
        await asyncio.sleep(origin + start - clock.now())
        tasks.append(asyncio.create_task(timed(start)))
    return await asyncio.gather(*tasks)


async def calibrate(send, ping, count):
    """Times requests one by one, and returns the `service` and `access` settings.

    `ping` takes the same path as `send` but does no work, so it measures the client's overhead.
    """
    latencies, pings = [], []
    for _ in range(count):
        for call, times in ((send, latencies), (ping, pings)):
            start = clock.now()
            await call()
            times.append(clock.now() - start)

    overhead = statistics.median(pings)
    latencies.sort()
    points = [
        f'{{ at = {level}, value = "{latencies[round(level * (count - 1))] - overhead:.6f}s" }}'
        for level in QUANTILE_LEVELS
    ]
    return {
        "namespace.kv.service.quantiles": f"[{', '.join(points)}]",
        "client.users.access": f'"{overhead / 2:.6f}s"',
    }
