"""A minimal PostgreSQL client that speaks the simple query protocol."""

import struct

from .connections import Connections

PROTOCOL_VERSION = 3 << 16
# Message type bytes.
QUERY = b"Q"
ROW = b"D"
ERROR = b"E"
READY = b"Z"


class PostgresError(Exception):
    pass


class Postgres(Connections):
    """A connection pool that logs in as `postgres` with no password.

    `settings` are session parameters, so they don't affect other clients.
    """

    def __init__(self, port, **settings):
        super().__init__(port)
        self.settings = settings

    async def open(self):
        reader, writer = await super().open()

        body = struct.pack("!i", PROTOCOL_VERSION)
        for name, value in {"user": "postgres", **self.settings}.items():
            body += f"{name}\0{value}\0".encode()
        writer.write(with_length(body + b"\0"))

        await read_rows(reader)
        return reader, writer

    async def query(self, statement):
        """Executes a statement and returns its rows, with all values as text."""
        async with self.connection() as (reader, writer):
            writer.write(QUERY + with_length(statement.encode() + b"\0"))
            return await read_rows(reader)


def with_length(body):
    """Prepends the 4-byte length prefix, which includes its own size."""
    return struct.pack("!i", 4 + len(body)) + body


async def read_rows(reader):
    """Reads messages up to ReadyForQuery and returns the data rows."""
    rows = []
    while True:
        kind, length = struct.unpack("!ci", await reader.readexactly(5))
        body = await reader.readexactly(length - 4)
        if kind == ROW:
            rows.append(list(values(body)))
        elif kind == ERROR:
            raise PostgresError(body.replace(b"\0", b" ").decode())
        elif kind == READY:
            return rows


def values(row):
    """Yields each column in a DataRow message as text, or `None` for NULL."""
    position = 2
    while position < len(row):
        [length] = struct.unpack_from("!i", row, position)
        position += 4
        yield None if length < 0 else row[position : position + length].decode()
        position += max(length, 0)
