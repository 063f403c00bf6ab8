"""A minimal MongoDB client: OP_MSG framing, and just enough BSON for the testbed's commands."""

import io
import struct

from .connections import Connections

OP_MSG = 2013
# messageLength, requestID, responseTo, opCode, flagBits, and the single section's kind byte.
HEADER = struct.Struct("<iiiiIB")

# BSON type tags.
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
# `struct` formats for the fixed-size types.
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
        """Runs a command and returns the response. The first keyword argument names the command."""
        body = encode({**command, "$db": database})
        async with self.connection() as (reader, writer):
            writer.write(HEADER.pack(HEADER.size + len(body), 0, 0, OP_MSG, 0, 0) + body)
            length, *_ = HEADER.unpack(await reader.readexactly(HEADER.size))
            response = decode(io.BytesIO(await reader.readexactly(length - HEADER.size)))

        if not response["ok"]:
            raise MongoError(response["errmsg"])
        if "writeConcernError" in response:
            raise MongoError(response["writeConcernError"]["errmsg"])
        return response


def encode(document):
    """Serializes a dict to BSON."""
    body = b""
    for name, value in document.items():
        kind, data = encode_value(value)
        body += bytes([kind]) + name.encode() + b"\0" + data
    return struct.pack("<i", len(body) + 5) + body + b"\0"


def encode_value(value):
    """Returns the BSON type tag and encoded bytes for `value`."""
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
    """Parses the next BSON document in `stream` into a dict."""
    read(stream, "<i")  # Skip the length prefix.
    document = {}
    while kind := read(stream, "B"):
        name = decode_name(stream)
        document[name] = decode_value(kind, stream)
    return document


def decode_name(stream):
    """Reads a NUL-terminated field name."""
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
        # A subtype byte precedes the data and isn't included in the length.
        return stream.read(read(stream, "<i") + 1)[1:]
    if kind == NULL:
        return None
    raise MongoError(f"the testbed does not know the type {kind} of BSON")


def read(stream, layout):
    """Unpacks one value from `stream` using the `struct` format `layout`."""
    [value] = struct.unpack(layout, stream.read(struct.calcsize(layout)))
    return value
