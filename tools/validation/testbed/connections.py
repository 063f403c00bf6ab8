"""Connections to a server on this machine.

Each carries one request at a time; more are opened when needed.
"""

import asyncio
import collections
import contextlib
import typing

from . import clock


class Idle(typing.NamedTuple):
    """A connection without a request."""

    since: float
    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter


class Connections:
    def __init__(self, port, pause=0.0):
        """A connection is used again after `pause` seconds."""
        self.port = port
        self.pause = pause
        self.idle = collections.deque()  # the oldest first

    @contextlib.asynccontextmanager
    async def connection(self):
        """A connection for one request, as a stream to read from and one to write to."""
        self.forget_closed()
        if self.idle and clock.now() >= self.idle[0].since + self.pause:
            _, reader, writer = self.idle.popleft()
        else:
            reader, writer = await self.open()

        try:
            yield reader, writer
        except BaseException:
            # The rest of the answer could still arrive and would be taken for the next one.
            writer.close()
            raise
        self.idle.append(Idle(clock.now(), reader, writer))

    def forget_closed(self):
        """Skips the idle connections that the server has closed, as Redis does in a failover."""
        while self.idle and self.idle[0].reader.at_eof():
            self.idle.popleft().writer.close()

    async def open(self):
        return await asyncio.open_connection("127.0.0.1", self.port)
