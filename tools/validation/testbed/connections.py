"""Connections to a server on this machine. Each carries one request at a time; more are opened when needed."""

import asyncio
import collections
import contextlib

from . import clock


class Connections:
    def __init__(self, port, pause=0.0):
        """A connection is used again after `pause` seconds."""
        self.port = port
        self.pause = pause
        self.idle = collections.deque()  # (time of the last answer, connection), the oldest first

    @contextlib.asynccontextmanager
    async def connection(self):
        """A connection for one request, as a stream to read from and one to write to."""
        self.forget_closed()
        is_ready = self.idle and clock.now() >= self.idle[0][0] + self.pause
        reader, writer = self.idle.popleft()[1] if is_ready else await self.open()
        try:
            yield reader, writer
        except BaseException:
            # The rest of the answer could still arrive and would be taken for the next one.
            writer.close()
            raise
        self.idle.append((clock.now(), (reader, writer)))

    def forget_closed(self):
        """Skips the idle connections that the server has closed, as Redis does when Sentinel changes its role."""
        while self.idle:
            _, (reader, writer) = self.idle[0]
            if not reader.at_eof():
                return
            writer.close()
            self.idle.popleft()

    async def open(self):
        return await asyncio.open_connection("127.0.0.1", self.port)
