"""A small client and server for HTTP/1.1."""

import asyncio

from .connections import Connections


class Http(Connections):
    async def get(self, path):
        return await self.request("GET", path)

    async def request(self, method, path, content=b""):
        """Requests a page. Returns its status, its headers with lower-case names, and its body."""
        async with self.connection() as (reader, writer):
            writer.write(encode(method, path, content))
            status, headers = await read_head(reader)
            body = await read_body(reader, headers)
        return int(status.split()[1]), headers, body


def encode(method, path, content):
    return (
        f"{method} {path} HTTP/1.1\r\nHost: testbed\r\nContent-Length: {len(content)}\r\n\r\n".encode()
        + content
    )


async def read_head(reader):
    """The first line of a request or response, and its headers."""
    first, *lines = (await reader.readuntil(b"\r\n\r\n")).decode("latin-1").split("\r\n")[:-2]
    headers = dict(line.split(":", 1) for line in lines)
    return first, {name.lower(): value.strip() for name, value in headers.items()}


async def read_body(reader, headers):
    """The body of a response, sent at once or in chunks."""
    if "content-length" in headers:
        return await reader.readexactly(int(headers["content-length"]))
    body = b""
    while chunk := await read_chunk(reader):
        body += chunk
    return body


async def read_chunk(reader):
    """The next part of a response; empty at its end."""
    if size := int(await reader.readuntil(b"\r\n"), 16):
        return (await reader.readexactly(size + 2))[:-2]
    while await reader.readuntil(b"\r\n") != b"\r\n":
        pass  # a header after the body
    return b""


async def serve(port, answer):
    """Starts a server. `answer` returns the status, headers and body for a path."""

    async def handle(reader, writer):
        try:
            while True:
                request, _ = await read_head(reader)
                status, headers, body = answer(request.split()[1])
                head = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
                writer.write(
                    f"HTTP/1.1 {status} \r\nContent-Length: {len(body)}\r\n{head}\r\n".encode()
                    + body
                )
        except (asyncio.IncompleteReadError, ConnectionError, asyncio.CancelledError):
            writer.close()

    return await asyncio.start_server(handle, "127.0.0.1", port)
