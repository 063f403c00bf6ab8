"""A memcached client that speaks the meta protocol."""

from .connections import Connections


class Memcached(Connections):
    async def command(self, line, value=None):
        """Sends a command line, followed by `value` if given.

        Returns the response line's tokens and the payload, which is `None` if there isn't one.
        """
        request = line if value is None else f"{line}\r\n{value}"
        async with self.connection() as (reader, writer):
            writer.write(f"{request}\r\n".encode())
            tokens = (await reader.readuntil(b"\r\n")).decode().split()
            if tokens[0] != "VA":
                return tokens, None

            size = int(tokens[1])
            body = await reader.readexactly(size + len("\r\n"))
            return tokens, body[:size]
