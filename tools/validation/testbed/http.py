"""A minimal HTTP/1.1 client and server."""

import asyncio
import dataclasses

from .connections import Connections

HOST = "testbed"


@dataclasses.dataclass(slots=True)
class Response:
    status: int
    body: bytes = b""
    # Set only on received responses. Header names are lowercase.
    headers: dict = dataclasses.field(default_factory=dict)


class Http(Connections):
    def headers(self, method, path):
        return {"Host": HOST}

    async def get(self, path):
        return await self.request("GET", path)

    async def request(self, method, path, content=b""):
        """Sends a request on a pooled connection and returns the `Response`."""
        async with self.connection() as (reader, writer):
            writer.write(encode(method, path, content, self.headers(method, path)))
            status_line, headers = await read_head(reader)
            body = await read_body(reader, headers)
        return Response(int(status_line.split()[1]), body, headers)


def encode(method, path, content, headers):
    lines = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
    head = f"{method} {path} HTTP/1.1\r\n{lines}Content-Length: {len(content)}\r\n\r\n"
    return head.encode() + content


async def read_head(reader):
    """Reads the start line and headers of a request or response."""
    head = (await reader.readuntil(b"\r\n\r\n")).decode("latin-1")
    start_line, *lines = head.removesuffix("\r\n\r\n").split("\r\n")

    headers = {}
    for line in lines:
        name, value = line.split(":", 1)
        headers[name.lower()] = value.strip()
    return start_line, headers


async def read_body(reader, headers):
    """Reads a response body, assuming chunked encoding if there is no `Content-Length`."""
    if "content-length" in headers:
        return await reader.readexactly(int(headers["content-length"]))
    body = b""
    while chunk := await read_chunk(reader):
        body += chunk
    return body


async def read_chunk(reader):
    """Reads the next chunk of a chunked body. Returns empty bytes at the end of the body."""
    if size := int(await reader.readuntil(b"\r\n"), 16):
        return (await reader.readexactly(size + 2))[:-2]
    while await reader.readuntil(b"\r\n") != b"\r\n":
        pass  # skip trailers
    return b""


async def serve(port, respond):
    """Starts a server that calls `respond(path)` to build each `Response`."""

    async def handle(reader, writer):
        try:
            while True:
                request_line, _ = await read_head(reader)
                response = respond(request_line.split()[1])
                length = len(response.body)
                head = f"HTTP/1.1 {response.status} \r\nContent-Length: {length}\r\n\r\n"
                writer.write(head.encode() + response.body)
        except (asyncio.IncompleteReadError, ConnectionError, asyncio.CancelledError):
            writer.close()

    return await asyncio.start_server(handle, "127.0.0.1", port)
