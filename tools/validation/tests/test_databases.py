"""Tests the database clients' wire formats against hand-encoded bytes."""

import io
import unittest

from testbed import mariadb, mongodb, postgres


class Rows(unittest.TestCase):
    def test_postgres(self):
        # A row is a column count followed by length-prefixed values. Length -1 means NULL.
        row = b"\0\3" + b"\0\0\0\2" + b"17" + b"\xff\xff\xff\xff" + b"\0\0\0\0"
        self.assertEqual(list(postgres.values(row)), ["17", None, ""])

    def test_mariadb(self):
        # A first byte up to 250 is the length, 251 means NULL, and 252 prefixes a 2-byte length.
        row = b"\2" + b"17" + b"\xfb" + b"\xfc\x2c\1" + b"x" * 300 + b"\0"
        self.assertEqual(list(mariadb.values(row)), ["17", None, "x" * 300, ""])


class Bson(unittest.TestCase):
    def assert_encoded(self, document, *parts):
        data = b"".join(parts)
        self.assertEqual(mongodb.encode(document), data)
        self.assertEqual(mongodb.decode(io.BytesIO(data)), document)

    def test_documents_round_trip(self):
        # A document is a length, a (type, name, value) triple per element, and a NUL terminator.
        self.assert_encoded({"hello": "world"}, b"\x16\0\0\0", b"\2hello\0\6\0\0\0world\0", b"\0")

        number = b"\x10n\0\xfe\xff\xff\xff"
        boolean = b"\x08b\0\1"
        self.assert_encoded({"n": -2, "b": True}, b"\x10\0\0\0", number, boolean, b"\0")

    def test_encodes_array_as_indexed_document(self):
        empty = b"\5\0\0\0\0"
        array = b"\x0d\0\0\0" + b"\x030\0" + empty + b"\0"
        self.assert_encoded({"a": [{}]}, b"\x15\0\0\0", b"\4a\0", array, b"\0")

    def test_decodes_response_only_types(self):
        double = b"\1d\0" + b"\0" * 6 + b"\xf0\x3f"
        binary = b"\5b\0" + b"\2\0\0\0" + b"\0xy"
        null = b"\x0an\0"
        long = b"\x12l\0" + b"\0\0\0\0\1\0\0\0"
        data = b"\x28\0\0\0" + double + binary + null + long + b"\0"
        self.assertEqual(
            mongodb.decode(io.BytesIO(data)), {"d": 1.0, "b": b"xy", "n": None, "l": 2**32}
        )
