"""A client for PostgreSQL."""

import struct

from .connections import Connections

PROTOCOL_VERSION = 3 << 16


class PostgresError(Exception):
    pass


class Postgres(Connections):
    """Connects as the user `postgres`, without a password. `settings` apply to these connections only."""

    def __init__(self, port, **settings):
        super().__init__(port)
        self.settings = settings

    async def open(self):
        reader, writer = await super().open()
        texts = [
            "user",
            "postgres",
            *(text for setting in self.settings.items() for text in setting),
            "",
        ]
        body = struct.pack("!i", PROTOCOL_VERSION) + b"".join(
            text.encode() + b"\0" for text in texts
        )
        writer.write(struct.pack("!i", 4 + len(body)) + body)
        await read_rows(reader)
        return reader, writer

    async def query(self, statement):
        """Executes a statement and returns its rows, with all values as text."""
        text = statement.encode() + b"\0"
        async with self.connection() as (reader, writer):
            writer.write(b"Q" + struct.pack("!i", 4 + len(text)) + text)
            return await read_rows(reader)


async def read_rows(reader):
    """Reads messages until the server is ready for the next statement. Returns the rows among them."""
    rows = []
    while True:
        kind, length = struct.unpack("!ci", await reader.readexactly(5))
        body = await reader.readexactly(length - 4)
        if kind == b"D":
            rows.append(list(values(body)))
        elif kind == b"E":
            raise PostgresError(body.replace(b"\0", b" ").decode())
        elif kind == b"Z":
            return rows


def values(row):
    """The values of a row; `None` for NULL."""
    position = 2
    while position < len(row):
        [length] = struct.unpack_from("!i", row, position)
        position += 4
        yield None if length < 0 else row[position : position + length].decode()
        position += max(length, 0)
