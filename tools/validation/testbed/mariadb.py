"""A minimal client for the MariaDB wire protocol."""

import struct

from .connections import Connections

# CLIENT_PROTOCOL_41 | CLIENT_SECURE_CONNECTION, to log in with a username and an empty password.
CAPABILITIES = 0x200 | 0x8000
MAX_PACKET = 1 << 24
UTF8 = 33
QUERY = b"\3"
# Marker bytes that start a value or packet.
NULL = 0xFB
END = 0xFE
ERROR = 0xFF
# Maps a length-encoded integer's prefix byte to the number of bytes that follow.
NUMBER_SIZES = {0xFC: 2, 0xFD: 3, 0xFE: 8}


class MariaDbError(Exception):
    pass


class MariaDb(Connections):
    """A connection pool that logs in as `root` with no password."""

    async def open(self):
        reader, writer = await super().open()
        await read_packet(reader)
        login = struct.pack("<IIB23x", CAPABILITIES, MAX_PACKET, UTF8) + b"root\0" + b"\0"
        writer.write(packet(login, 1))
        await read_packet(reader)
        return reader, writer

    async def query(self, statement):
        """Runs a query and returns its rows, with non-NULL values as strings."""
        async with self.connection() as (reader, writer):
            writer.write(packet(QUERY + statement.encode()))
            [columns] = await read_packet(reader)
            # Skip the column definitions and the EOF packet that follows them.
            for _ in range(columns + 1):
                await read_packet(reader)

            rows = []
            while not is_end(row := await read_packet(reader)):
                rows.append(list(values(row)))
            return rows

    async def execute(self, statement):
        """Executes a statement that has no result set, and returns its `LAST_INSERT_ID`."""
        async with self.connection() as (reader, writer):
            writer.write(packet(QUERY + statement.encode()))
            response = await read_packet(reader)

        _affected_rows, position = decode_int(response, 1)
        last_insert_id, _ = decode_int(response, position)
        return last_insert_id


def packet(body, sequence=0):
    return struct.pack("<I", len(body) | sequence << 24) + body


async def read_packet(reader):
    [head] = struct.unpack("<I", await reader.readexactly(4))
    body = await reader.readexactly(head & 0xFFFFFF)
    if body[0] == ERROR:
        raise MariaDbError(body[3:].decode())
    return body


def is_end(body):
    """Returns whether `body` is the EOF packet that terminates a result set."""
    return body[0] == END and len(body) < 9


def values(row):
    """Decodes a text protocol row, yielding a string per column or `None` for NULL."""
    position = 0
    while position < len(row):
        if row[position] == NULL:
            position += 1
            yield None
        else:
            length, position = decode_int(row, position)
            yield row[position : position + length].decode()
            position += length


def decode_int(body, position):
    """Decodes a length-encoded integer (1, 3, 4, or 9 bytes). Returns it and the next position."""
    size = NUMBER_SIZES.get(body[position])
    if size is None:
        return body[position], position + 1
    start = position + 1
    return int.from_bytes(body[start : start + size], "little"), start + size
