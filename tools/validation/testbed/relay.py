"""A TCP proxy that injects a scenario's network delays between two real processes.

    python3 -m testbed.relay SCENARIO SEED ASKING ANSWERING SENDS RECEIVES LISTEN_PORT TARGET_PORT

The relay forwards LISTEN_PORT to TARGET_PORT. ASKING and ANSWERING are the requester's and
responder's locations. If ASKING is `anybody`, the relay looks up the connecting process's location.
SENDS and RECEIVES name that process's outbound and inbound legs.

Each received chunk gets its own delay, but delivery stays in order per connection, so a slow chunk
causes head-of-line blocking as in TCP.

The first line on stdin gives the trial's start time on the monotonic clock. Nothing is delayed
before then. At EOF, the relay prints its timer lateness and exits.
"""

import asyncio
import json
import math
import os
import socket
import sys

from . import callers, clock, priority, scenarios
from .network import Network

# The initial TCP retransmission timeout in seconds (Linux's minimum). It doubles after each loss.
RETRANSMISSION_TIMEOUT = 0.2
# The ASKING value for a relay that accepts connections from several locations.
ANYBODY = "anybody"


class Relay:
    """State shared by all connections: the delay model and timer lateness statistics."""

    def __init__(self, scenario, seed, responder, receives, port):
        self.network = Network(scenario, seed)
        self.responder = responder
        self.receives = receives
        self.port = port
        self.start = None
        self.lateness = clock.Lateness()

    def transmit(self, requester, leg, departure):
        """Models sending a message, retransmitting with exponential backoff until it gets through.

        Returns the successful attempt's departure and arrival times.
        """
        if self.start is None:
            return departure, departure

        timeout = RETRANSMISSION_TIMEOUT
        while True:
            delay = self.network.delay(requester, self.responder, leg, departure - self.start)
            if delay is not None:
                return departure, departure + delay
            departure += timeout
            timeout *= 2


class Side(asyncio.Protocol):
    """One half of a proxied connection, which forwards incoming data to the other half."""

    def __init__(self, relay, leg, requester, other=None):
        self.relay = relay
        self.leg = leg
        self.requester = requester
        self.other = other
        self.transport = None
        self.last_departure = 0.0
        self.last_delivery = 0.0

    def connection_made(self, transport):
        self.transport = transport

    def data_received(self, data):
        # ACK immediately. Delayed ACKs stall senders using Nagle's algorithm (Garage) for 40 ms.
        connection = self.transport.get_extra_info("socket")
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_QUICKACK, 1)
        self.deliver_later(self.other.transport.write, data)

    def connection_lost(self, _error):
        if self.other:
            self.deliver_later(self.other.transport.close)

    def deliver_later(self, action, *data):
        """Schedules `action` to run after the network delay, preserving FIFO order."""
        earliest = max(clock.now(), self.last_departure)
        self.last_departure, arrival = self.relay.transmit(self.requester, self.leg, earliest)
        # Keep delivery times strictly increasing, because asyncio may reorder timers that tie.
        self.last_delivery = max(arrival, math.nextafter(self.last_delivery, math.inf))

        # Don't record lateness for head-of-line-blocked messages. They arrive in bursts, so their
        # lateness doesn't reflect timer accuracy.
        deadline = arrival if arrival == self.last_delivery else None
        asyncio.get_running_loop().call_at(
            self.last_delivery, self.deliver, deadline, action, *data
        )

    def deliver(self, deadline, action, *data):
        if deadline and self.relay.start is not None:
            self.relay.lateness.record(deadline)
        if not self.other.transport.is_closing():
            action(*data)


class Caller(Side):
    """The client-facing half, which pauses reading until the upstream connection is open."""

    def connection_made(self, transport):
        super().connection_made(transport)
        transport.pause_reading()
        if self.requester == ANYBODY:
            _, port = transport.get_extra_info("peername")
            self.requester = callers.location(port, os.getppid())
        # Keep the task alive: the event loop holds only a weak reference.
        self.connecting = asyncio.create_task(self.connect())

    async def connect(self):
        def upstream_side():
            return Side(self.relay, self.relay.receives, self.requester, other=self)

        loop = asyncio.get_running_loop()
        try:
            _, self.other = await loop.create_connection(
                upstream_side, "127.0.0.1", self.relay.port
            )
            self.transport.resume_reading()
        except ConnectionError:
            self.transport.close()


async def main(scenario, seed, requester, responder, sends, receives, port, target):
    relay = Relay(scenarios.load_raw(scenario), seed, responder, receives, int(target))
    loop = asyncio.get_running_loop()
    await loop.create_server(lambda: Caller(relay, sends, requester), "127.0.0.1", int(port))

    start = await loop.run_in_executor(None, sys.stdin.readline)
    if start:
        relay.start = float(start)
        await loop.run_in_executor(None, sys.stdin.read)
    print(json.dumps(relay.lateness.quantiles()))


if __name__ == "__main__":
    priority.set_real_time(priority.TIMERS)
    clock.run(main(*sys.argv[1:]))
