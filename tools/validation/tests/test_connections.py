"""Tests that clients reuse a pooled connection until the server closes it."""

import asyncio
import unittest

from testbed.redis import Redis


class Reuse(unittest.IsolatedAsyncioTestCase):
    async def test_replaces_closed_connection(self):
        async def respond_twice(reader, writer):
            for number in (1, 2):
                await reader.readuntil(b"PING\r\n")
                writer.write(b":%d\r\n" % number)
            writer.close()

        async with await asyncio.start_server(respond_twice, "127.0.0.1", 0) as server:
            client = Redis(server.sockets[0].getsockname()[1])
            responses = []
            for _ in range(4):
                responses.append(await client.command("PING"))
                await asyncio.sleep(0.1)
            client.forget_closed()
        self.assertEqual(responses, [1, 2, 1, 2])
