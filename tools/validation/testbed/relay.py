"""A relay between two programs.

It delays what they send to each other by the network of a scenario.

    python3 -m testbed.relay SCENARIO SEED ASKING ANSWERING SENDS RECEIVES LISTEN_PORT TARGET_PORT

Connections to LISTEN_PORT continue to TARGET_PORT. The connecting program sends one leg of the
exchanges between ASKING and ANSWERING, and receives the other one. If ASKING is `anybody`, it is
the location of the connecting program. Each piece of data that arrives is a message with its own
delay. Messages of a connection never overtake one another, as in TCP. The first line of standard
input is the time of the system's monotonic clock at which the trial starts; until then there are no
delays. At the end of standard input the relay prints how late it was and ends.
"""

import asyncio
import json
import math
import os
import socket
import sys

from . import callers, clock, priority, scenarios
from .network import Network

# TCP sends lost data again after this time, then after twice as long each time (minimum on Linux).
RETRANSMISSION_TIMEOUT = 0.2
# The argument ASKING of a relay that several locations connect to.
ANYBODY = "anybody"


class Relay:
    """The delays between the two ends, and how late messages were delivered."""

    def __init__(self, scenario, seed, answering, receives, port):
        self.network = Network(scenario, seed)
        self.answering = answering
        self.receives = receives
        self.port = port
        self.start = None
        self.lateness = clock.Lateness()

    def transmit(self, asking, leg, departure):
        """Sends a message, if necessary again and again.

        Returns when it left successfully, and when it arrives.
        """
        if self.start is None:
            return departure, departure

        timeout = RETRANSMISSION_TIMEOUT
        while True:
            delay = self.network.delay(asking, self.answering, leg, departure - self.start)
            if delay is not None:
                return departure, departure + delay
            departure += timeout
            timeout *= 2


class Side(asyncio.Protocol):
    """One side of a connection. Passes everything that it receives on to the other side."""

    def __init__(self, relay, leg, asking, other=None):
        self.relay = relay
        self.leg = leg
        self.asking = asking
        self.other = other
        self.transport = None
        self.last_departure = 0.0
        self.last_delivery = 0.0

    def connection_made(self, transport):
        self.transport = transport

    def data_received(self, data):
        # A sender with Nagle's algorithm, such as Garage, would wait 40 ms for a delayed ACK.
        connection = self.transport.get_extra_info("socket")
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 1)
        self.deliver_later(self.other.transport.write, data)

    def connection_lost(self, _error):
        if self.other:
            self.deliver_later(self.other.transport.close)

    def deliver_later(self, action, *data):
        """Sends a message after all earlier ones."""
        earliest = max(clock.now(), self.last_departure)
        self.last_departure, arrival = self.relay.transmit(self.asking, self.leg, earliest)
        # Times of delivery grow strictly, because the event loop does not keep the order of equal
        # times.
        self.last_delivery = max(arrival, math.nextafter(self.last_delivery, math.inf))

        # Messages that wait for earlier ones arrive in bursts, which say nothing about the
        # precision of timers.
        planned = arrival if arrival == self.last_delivery else None
        asyncio.get_running_loop().call_at(self.last_delivery, self.deliver, planned, action, *data)

    def deliver(self, planned, action, *data):
        if planned and self.relay.start is not None:
            self.relay.lateness.record(planned)
        if not self.other.transport.is_closing():
            action(*data)


class Caller(Side):
    """The side that opened the connection. Its messages wait until the other side is connected."""

    def connection_made(self, transport):
        super().connection_made(transport)
        transport.pause_reading()
        if self.asking == ANYBODY:
            _, port = transport.get_extra_info("peername")
            self.asking = callers.location(port, os.getppid())
        # The event loop keeps only a weak reference to a task.
        self.connecting = asyncio.create_task(self.connect())

    async def connect(self):
        def answering_side():
            return Side(self.relay, self.relay.receives, self.asking, other=self)

        loop = asyncio.get_running_loop()
        try:
            _, self.other = await loop.create_connection(
                answering_side, "127.0.0.1", self.relay.port
            )
            self.transport.resume_reading()
        except ConnectionError:
            self.transport.close()


async def main(scenario, seed, asking, answering, sends, receives, port, target):
    relay = Relay(scenarios.as_written(scenario), seed, answering, receives, int(target))
    loop = asyncio.get_running_loop()
    await loop.create_server(lambda: Caller(relay, sends, asking), "127.0.0.1", int(port))

    start = await loop.run_in_executor(None, sys.stdin.readline)
    if start:
        relay.start = float(start)
        await loop.run_in_executor(None, sys.stdin.read)
    print(json.dumps(relay.lateness.quantiles()))


if __name__ == "__main__":
    priority.set_real_time(priority.TIMERS)
    clock.run(main(*sys.argv[1:]))
