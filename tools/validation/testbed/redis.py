"""A client for Redis, and the start of a server."""

from .connections import Connections


class RedisError(Exception):
    pass


class Redis(Connections):
    async def command(self, *parts):
        """Sends a command and returns the answer: bytes, a number, a list or `None`."""
        [answer] = await self.commands(parts)
        return answer

    async def commands(self, *commands):
        """Sends commands together, over one connection. Returns their answers."""
        async with self.connection() as (reader, writer):
            writer.write(b"".join(map(encode, commands)))
            answers = [await read_answer(reader) for _ in commands]

        for answer in answers:
            if isinstance(answer, RedisError):
                raise answer
        return answers


def start_server(processes, name, *options, port=None, at=None):
    """Starts a server that takes no snapshots, and returns its client.

    `at` is the location whose faults end it.
    """
    port = port or processes.free_port()
    command = ["redis-server", "--bind", "127.0.0.1", "--port", port]
    command += ["--dir", processes.subfolder(name), "--save", "", *options]
    processes.start(name, *command, port=port, at=at)
    return Redis(port)


def encode(command):
    """A command as an array of bulk strings."""
    encoded = b"*%d\r\n" % len(command)
    for part in command:
        text = str(part).encode()
        encoded += b"$%d\r\n%s\r\n" % (len(text), text)
    return encoded


async def read_answer(reader):
    """The next answer. An error is returned, not raised, so that later answers are read, too."""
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
    return [await read_answer(reader) for _ in range(int(text))]
