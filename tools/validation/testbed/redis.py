"""A minimal Redis client and server launcher."""

from .connections import Connections


class RedisError(Exception):
    pass


class Redis(Connections):
    async def command(self, *parts):
        """Sends a command and returns the response as bytes, an int, a list, or `None`."""
        [response] = await self.commands(parts)
        return response

    async def commands(self, *commands):
        """Pipelines `commands` on one connection and returns their responses."""
        async with self.connection() as (reader, writer):
            writer.write(b"".join(map(encode, commands)))
            responses = [await read_response(reader) for _ in commands]

        for response in responses:
            if isinstance(response, RedisError):
                raise response
        return responses


def start_server(processes, name, *options, port=None, at=None):
    """Starts redis-server with snapshots disabled and returns a client for it.

    An outage at location `at` kills the server.
    """
    port = port or processes.free_port()
    command = ["redis-server", "--bind", "127.0.0.1", "--port", port]
    command += ["--dir", processes.subfolder(name), "--save", "", *options]
    processes.start(name, *command, port=port, at=at)
    return Redis(port)


def encode(command):
    """Encodes a command as a RESP array of bulk strings."""
    encoded = b"*%d\r\n" % len(command)
    for part in command:
        text = str(part).encode()
        encoded += b"$%d\r\n%s\r\n" % (len(text), text)
    return encoded


async def read_response(reader):
    """Parses one response. Returns errors instead of raising, so callers can drain a pipeline."""
    line = await reader.readuntil(b"\r\n")
    kind, text = line[:1], line[1:-2]

    if kind == b"+":
        return text
    if kind == b"-":
        return RedisError(text.decode())
    if kind == b":":
        return int(text)
    if text == b"-1":
        return None
    if kind == b"$":
        return (await reader.readexactly(int(text) + 2))[:-2]
    return [await read_response(reader) for _ in range(int(text))]
