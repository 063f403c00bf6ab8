"""Tests the etcd client against a fake gateway."""

import asyncio
import contextlib
import unittest

from testbed.etcd import Etcd
from testbed.http import read_body, read_head


async def send_one_event(reader, writer):
    _, headers = await read_head(reader)
    await read_body(reader, headers)

    event = b'{"result": {"events": [{"kv": {"mod_revision": "7"}}]}}'
    writer.write(b"HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n")
    writer.write(b"%x\r\n%s\r\n" % (len(event), event))
    writer.close()


class Watch(unittest.IsolatedAsyncioTestCase):
    async def test_yields_revisions(self):
        async with await asyncio.start_server(send_one_event, "127.0.0.1", 0) as server:
            _, port = server.sockets[0].getsockname()
            async with contextlib.aclosing(Etcd(port).watch()) as revisions:
                self.assertEqual(await anext(revisions), 7)
