"""A connection pool for a server on localhost.

Requests never share a connection concurrently, so the pool grows on demand.
"""

import asyncio
import collections
import contextlib
import typing

from . import clock


class Idle(typing.NamedTuple):
    """A pooled connection waiting to be reused."""

    since: float
    reader: asyncio.StreamReader
    writer: asyncio.StreamWriter


class Connections:
    def __init__(self, port, pause=0.0):
        """Creates a pool whose connections must sit idle for `pause` seconds before reuse."""
        self.port = port
        self.pause = pause
        self.idle = collections.deque()  # oldest first

    @contextlib.asynccontextmanager
    async def connection(self):
        """Checks out a connection for one request and yields its `(reader, writer)` pair."""
        self.forget_closed()
        if self.idle and clock.now() >= self.idle[0].since + self.pause:
            _, reader, writer = self.idle.popleft()
        else:
            reader, writer = await self.open()

        try:
            yield reader, writer
        except BaseException:
            # Don't reuse the connection: leftover bytes would be mistaken for the next response.
            writer.close()
            raise
        self.idle.append(Idle(clock.now(), reader, writer))

    def forget_closed(self):
        """Evicts closed connections from the front of the pool, such as after a Redis failover."""
        while self.idle and self.idle[0].reader.at_eof():
            self.idle.popleft().writer.close()

    async def open(self):
        return await asyncio.open_connection("127.0.0.1", self.port)
