"""A client for MariaDB."""

import struct

from .connections import Connections

# The newer protocol, with a user name and an empty password.
CAPABILITIES = 0x200 | 0x8000
MAX_PACKET = 1 << 24
UTF8 = 33
QUERY = b"\3"
# First bytes of packets and of values.
NULL = 0xFB
END = 0xFE
ERROR = 0xFF
# The number of bytes that follow in a long number, by its first byte.
NUMBER_SIZES = {0xFC: 2, 0xFD: 3, 0xFE: 8}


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
            # A packet describes each column, and one more ends them.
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

        _affected_rows, position = number(answer, 1)
        last_insert_id, _ = number(answer, position)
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
    """Whether a packet ends the rows of an answer."""
    return body[0] == END and len(body) < 9


def values(row):
    """The values of a row; `None` for NULL."""
    position = 0
    while position < len(row):
        if row[position] == NULL:
            position += 1
            yield None
        else:
            length, position = number(row, position)
            yield row[position : position + length].decode()
            position += length


def number(body, position):
    """A number in one, three, four or nine bytes, and the position after it."""
    size = NUMBER_SIZES.get(body[position])
    if size is None:
        return body[position], position + 1
    start = position + 1
    return int.from_bytes(body[start : start + size], "little"), start + size
