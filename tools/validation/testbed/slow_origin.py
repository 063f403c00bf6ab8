"""An HTTP origin that takes about 10 ms per request, like a database behind a connection pool.

    python3 -m testbed.slow_origin PORT

Each response contains the total seconds that the origin has spent on requests.
"""

import asyncio
import math
import random
import sys

from . import clock
from .http import read_head

MEDIAN_SECONDS, SIGMA = 0.01, 0.3


async def main(port):
    busy_seconds = 0.0

    async def handle(reader, writer):
        nonlocal busy_seconds
        try:
            while await read_head(reader):
                start = clock.now()
                await asyncio.sleep(random.lognormvariate(math.log(MEDIAN_SECONDS), SIGMA))
                busy_seconds += clock.now() - start

                body = str(busy_seconds)
                writer.write(
                    f"HTTP/1.1 200 OK\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
                )
        except (asyncio.IncompleteReadError, ConnectionError):
            writer.close()

    server = await asyncio.start_server(handle, "127.0.0.1", port)
    await server.serve_forever()


if __name__ == "__main__":
    clock.run(main(int(sys.argv[1])))
