"""A client for MariaDB."""

import struct

from .connections import Connections

# The newer protocol, with a user name and an empty password.
CAPABILITIES = 0x200 | 0x8000
MAX_PACKET = 1 << 24
UTF8 = 33
QUERY = b"\3"


class MariaDbError(Exception):
    pass


class MariaDb(Connections):
    """Connects as the user `root`, without a password."""

    async def open(self):
        reader, writer = await super().open()
        await read_packet(reader)
        login = struct.pack("<IIB23x", CAPABILITIES, MAX_PACKET, UTF8) + b"root\0" + b"\0"
        writer.write(packet(login, 1))
        await read_packet(reader)
        return reader, writer

    async def query(self, statement):
        """Executes a statement. Returns its rows, with all values as text."""
        async with self.connection() as (reader, writer):
            writer.write(packet(QUERY + statement.encode()))
            [columns] = await read_packet(reader)
            for _ in range(columns + 1):
                await read_packet(reader)
            rows = []
            while not is_end(row := await read_packet(reader)):
                rows.append(list(values(row)))
            return rows

    async def execute(self, statement):
        """Executes a statement without rows. Returns the value that it gave to `LAST_INSERT_ID`."""
        async with self.connection() as (reader, writer):
            writer.write(packet(QUERY + statement.encode()))
            answer = await read_packet(reader)
        _, position = number(answer, 1)
        return number(answer, position)[0]


def packet(body, sequence=0):
    return struct.pack("<I", len(body) | sequence << 24) + body


async def read_packet(reader):
    [head] = struct.unpack("<I", await reader.readexactly(4))
    body = await reader.readexactly(head & 0xFFFFFF)
    if body[0] == 0xFF:
        raise MariaDbError(body[3:].decode())
    return body


def is_end(body):
    """Whether a packet ends the rows of an answer."""
    return body[0] == 0xFE and len(body) < 9


def values(row):
    """The values of a row; `None` for NULL."""
    position = 0
    while position < len(row):
        if row[position] == 0xFB:
            position += 1
            yield None
        else:
            length, position = number(row, position)
            yield row[position : position + length].decode()
            position += length


def number(body, position):
    """A number in one, three, four or nine bytes, and the position after it."""
    size = {0xFC: 2, 0xFD: 3, 0xFE: 8}.get(body[position])
    if size is None:
        return body[position], position + 1
    start = position + 1
    return int.from_bytes(body[start : start + size], "little"), start + size
