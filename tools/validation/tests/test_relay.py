"""The relay delays messages by the distribution of their link, and keeps their order."""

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
# A correct relay exceeds this in one of a thousand runs (Kolmogorov's limit distribution).
CRITICAL_DISTANCE = 1.95 / math.sqrt(CONNECTIONS * MESSAGES)


async def answer_with_delays(reader, writer):
    """A store that does nothing.

    Messages contain the time when they were sent. It answers with this time, and with how long the
    message traveled.
    """
    while data := await reader.read(8 * MESSAGES):
        for (sent,) in struct.iter_unpack("d", data):
            writer.write(struct.pack("dd", sent, clock.now() - sent))
    writer.close()


async def delays_one_by_one(port):
    """The delays of messages that are sent after the answer to the previous one."""
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    delays = []
    for _ in range(MESSAGES):
        writer.write(struct.pack("d", clock.now()))
        _, delay = struct.unpack("dd", await reader.readexactly(16))
        delays.append(delay)
    writer.close()
    return delays


async def order_at_once(port):
    """Sends messages without waiting for answers.

    Returns when they were sent, in the order in which they arrived.
    """
    reader, writer = await asyncio.open_connection("127.0.0.1", port)
    for _ in range(MESSAGES):
        writer.write(struct.pack("d", clock.now()))
        await asyncio.sleep(0.001)
    answers = await reader.readexactly(16 * MESSAGES)
    writer.close()
    return [sent for sent, _ in struct.iter_unpack("dd", answers)]


async def through_relay(processes, send):
    """Sends messages over several connections through a relay.

    Returns the results, and whether timers were late.
    """
    lateness = clock.Lateness()
    port = processes.free_port()
    async with await asyncio.start_server(answer_with_delays, "127.0.0.1", port):
        relay = processes.relay("a", "b", port)
        processes.start_delays(clock.now())
        async with lateness.observed():
            results = await asyncio.gather(*(send(relay) for _ in range(CONNECTIONS)))

        # The ends of the connections pass the relay, too.
        await asyncio.sleep(0.5)
    return results, clock.was_disturbed(lateness.quantiles(), processes.relay_lateness())


def distance(values, cdf):
    """The largest distance between the distribution of the values and a distribution.

    This is the statistic of Kolmogorov and Smirnov.
    """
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
        results, was_disturbed = self.measure(delays_one_by_one)
        delays = [delay for delays in results for delay in delays]
        found = distance(delays, lambda delay: 1 - math.exp(-max(delay - 0.02, 0) / 0.03))

        print(f"largest distance {found:.4f}, allowed {CRITICAL_DISTANCE:.4f}")
        if found >= CRITICAL_DISTANCE and was_disturbed:
            self.skipTest("inconclusive: the machine was too busy for precise timers")
        self.assertLess(found, CRITICAL_DISTANCE)

    def test_messages_keep_their_order(self):
        results, _ = self.measure(order_at_once)
        for sent in results:
            self.assertEqual(sent, sorted(sent))
