"""A minimal NATS request-reply client."""

import itertools
import json

from .connections import Connections

OPTIONS = {"verbose": False, "headers": True, "no_responders": True}
connection_numbers = itertools.count()


class Nats(Connections):
    async def open(self):
        reader, writer = await super().open()
        await reader.readline()
        inbox = f"_INBOX.{self.port}.{next(connection_numbers)}"
        writer.write(f"CONNECT {json.dumps(OPTIONS)}\r\nSUB {inbox} 1\r\n".encode())
        writer.inbox = inbox
        return reader, writer

    async def request(self, subject, body=b""):
        """Sends a request and returns the response's raw headers and body."""
        async with self.connection() as (reader, writer):
            writer.write(f"PUB {subject} {writer.inbox} {len(body)}\r\n".encode() + body + b"\r\n")
            while True:
                command, *arguments = (await reader.readuntil(b"\r\n")).decode().split()
                if command == "PING":
                    writer.write(b"PONG\r\n")
                elif command in ("MSG", "HMSG"):
                    total = int(arguments[-1])
                    headers = int(arguments[-2]) if command == "HMSG" else 0
                    message = await reader.readexactly(total + 2)
                    return message[:headers], message[headers:total]
                elif command == "-ERR":
                    raise NatsError(" ".join(arguments))


class NatsError(Exception):
    pass
