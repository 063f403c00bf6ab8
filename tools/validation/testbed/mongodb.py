"""A client for MongoDB: commands as OP_MSG, and as much of BSON as their answers need."""

import io
import struct

from .connections import Connections

OP_MSG = 2013
# Length, number of the message, number of the message that it answers, operation, flags, kind of
# the only section.
HEADER = struct.Struct("<iiiiIB")

# The types of BSON.
DOUBLE = 1
STRING = 2
DOCUMENT = 3
ARRAY = 4
BINARY = 5
OBJECT_ID = 7
BOOLEAN = 8
DATE = 9
NULL = 10
INT32 = 16
TIMESTAMP = 17
INT64 = 18
# The formats of the types that have a fixed size.
FORMATS = {
    DOUBLE: "<d",
    OBJECT_ID: "12s",
    BOOLEAN: "?",
    DATE: "<q",
    INT32: "<i",
    TIMESTAMP: "<Q",
    INT64: "<q",
}


class MongoError(Exception):
    pass


class Mongo(Connections):
    async def command(self, database, **command):
        """Sends a command, whose name is the first keyword. Returns its answer."""
        body = encode({**command, "$db": database})
        async with self.connection() as (reader, writer):
            writer.write(HEADER.pack(HEADER.size + len(body), 0, 0, OP_MSG, 0, 0) + body)
            length, *_ = HEADER.unpack(await reader.readexactly(HEADER.size))
            answer = decode(io.BytesIO(await reader.readexactly(length - HEADER.size)))

        if not answer["ok"]:
            raise MongoError(answer["errmsg"])
        if "writeConcernError" in answer:
            raise MongoError(answer["writeConcernError"]["errmsg"])
        return answer


def encode(document):
    """A dictionary as BSON."""
    body = b""
    for name, value in document.items():
        kind, data = encode_value(value)
        body += bytes([kind]) + name.encode() + b"\0" + data
    return struct.pack("<i", len(body) + 5) + body + b"\0"


def encode_value(value):
    """The type and the bytes of a value."""
    match value:
        case bool():
            return BOOLEAN, struct.pack(FORMATS[BOOLEAN], value)
        case int():
            return INT32, struct.pack(FORMATS[INT32], value)
        case str():
            text = value.encode() + b"\0"
            return STRING, struct.pack("<i", len(text)) + text
        case dict():
            return DOCUMENT, encode(value)
        case list():
            return ARRAY, encode({str(index): item for index, item in enumerate(value)})
    raise TypeError(f"the testbed cannot send {value!r} to MongoDB")


def decode(stream):
    """The next document of a stream of BSON, as a dictionary."""
    read(stream, "<i")  # its length
    document = {}
    while kind := read(stream, "B"):
        name = decode_name(stream)
        document[name] = decode_value(kind, stream)
    return document


def decode_name(stream):
    """A text that ends with a zero."""
    name = b""
    while (byte := read(stream, "c")) != b"\0":
        name += byte
    return name.decode()


def decode_value(kind, stream):
    if kind in FORMATS:
        return read(stream, FORMATS[kind])
    if kind == STRING:
        return stream.read(read(stream, "<i"))[:-1].decode()
    if kind == DOCUMENT:
        return decode(stream)
    if kind == ARRAY:
        return list(decode(stream).values())
    if kind == BINARY:
        # The length does not count the first byte, which is a subtype.
        return stream.read(read(stream, "<i") + 1)[1:]
    if kind == NULL:
        return None
    raise MongoError(f"the testbed does not know the type {kind} of BSON")


def read(stream, layout):
    """The next value of a stream, by a format of `struct`."""
    [value] = struct.unpack(layout, stream.read(struct.calcsize(layout)))
    return value
