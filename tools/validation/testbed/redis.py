"""A client for Redis."""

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


def encode(command):
    parts = [str(part).encode() for part in command]
    return b"*%d\r\n" % len(parts) + b"".join(
        b"$%d\r\n%s\r\n" % (len(part), part) for part in parts
    )


async def read_answer(reader):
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
