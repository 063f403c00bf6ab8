"""Tests that the relay follows the link's delay distribution and preserves message order."""

import asyncio
import math
import pathlib
import struct
import tempfile
import unittest

from testbed import clock
from testbed.priority import precise_timers
from testbed.processes import Processes

SCENARIO = """
[network]
legs.request.shifted = { by = "20ms", rest.exponential.mean = "30ms" }
legs.response = "0ms"
"""
CONNECTIONS, MESSAGES = 25, 100
# The asymptotic Kolmogorov-Smirnov critical value. A correct relay exceeds it once in 1,000 runs.
CRITICAL_DISTANCE = 1.95 / math.sqrt(CONNECTIONS * MESSAGES)


async def echo_delays(reader, writer):
    """Echoes each message's send timestamp along with its one-way delay."""
    while data := await reader.read(8 * MESSAGES):
        for (sent,) in struct.iter_unpack("d", data):
            writer.write(struct.pack("dd", sent, clock.now() - sent))
    writer.close()


async def send_sequentially(port):
    """Sends messages with only one in flight at a time, and returns their delays."""
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    delays = []
    for _ in range(MESSAGES):
        writer.write(struct.pack("d", clock.now()))
        _, delay = struct.unpack("dd", await reader.readexactly(16))
        delays.append(delay)
    writer.close()
    return delays


async def send_pipelined(port):
    """Sends messages without awaiting responses, and returns their send times in arrival order."""
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    for _ in range(MESSAGES):
        writer.write(struct.pack("d", clock.now()))
        await asyncio.sleep(0.001)
    responses = await reader.readexactly(16 * MESSAGES)
    writer.close()
    return [sent for sent, _ in struct.iter_unpack("dd", responses)]


async def through_relay(processes, send):
    """Runs `send` concurrently on several connections through one relay.

    Returns the per-connection results and whether late timers disturbed the run.
    """
    lateness = clock.Lateness()
    port = processes.free_port()
    async with await asyncio.start_server(echo_delays, "127.0.0.1", port):
        relay = processes.relay("a", "b", port)
        processes.start_delays(clock.now())
        async with lateness.observed():
            results = await asyncio.gather(*(send(relay) for _ in range(CONNECTIONS)))

        # The relay delays connection closes too, so give them time to arrive.
        await asyncio.sleep(0.5)
    return results, clock.was_disturbed(lateness.quantiles(), processes.relay_lateness())


def ks_distance(values, cdf):
    """Returns the Kolmogorov-Smirnov statistic: the largest gap from the empirical CDF to `cdf`."""
    largest = 0
    for index, value in enumerate(sorted(values)):
        below = index / len(values)
        up_to = (index + 1) / len(values)
        largest = max(largest, up_to - cdf(value), cdf(value) - below)
    return largest


class RelayTest(unittest.TestCase):
    def measure(self, send):
        with tempfile.NamedTemporaryFile("w", suffix=".toml") as scenario:
            scenario.write(SCENARIO)
            scenario.flush()
            with precise_timers(), Processes(pathlib.Path(scenario.name)) as processes:
                return clock.run(through_relay(processes, send))

    def test_delays_follow_the_distribution(self):
        results, was_disturbed = self.measure(send_sequentially)
        delays = [delay for delays in results for delay in delays]
        distance = ks_distance(delays, lambda delay: 1 - math.exp(-max(delay - 0.02, 0) / 0.03))

        print(f"largest distance {distance:.4f}, allowed {CRITICAL_DISTANCE:.4f}")
        if distance >= CRITICAL_DISTANCE and was_disturbed:
            self.skipTest("inconclusive: the machine was too busy for precise timers")
        self.assertLess(distance, CRITICAL_DISTANCE)

    def test_preserves_message_order(self):
        results, _ = self.measure(send_pipelined)
        for sent in results:
            self.assertEqual(sent, sorted(sent))
