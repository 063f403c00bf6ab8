"""A client for memcached, with its meta commands."""

from .connections import Connections


class Memcached(Connections):
    async def command(self, line, value=None):
        """Sends a command, perhaps with a value to store.

        Returns the words of the answer, and the value in it.
        """
        request = line if value is None else f"{line}\r\n{value}"
        async with self.connection() as (reader, writer):
            writer.write(f"{request}\r\n".encode())
            words = (await reader.readuntil(b"\r\n")).decode().split()
            if words[0] != "VA":
                return words, None

            size = int(words[1])
            body = await reader.readexactly(size + len("\r\n"))
            return words, body[:size]
