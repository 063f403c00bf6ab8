"""An event loop with precise timers, and how late its timers are."""

import asyncio
import contextlib
import selectors
import time

now = time.monotonic
# Timers that are later than this in one of a hundred cases change the results.
MAX_LATENESS = 0.001
PAUSE_BETWEEN_TIMERS = 0.005


def run(main):
    """Runs a coroutine. `select` waits to the microsecond; the default `epoll` rounds timers up to a millisecond."""
    with asyncio.Runner(
        loop_factory=lambda: asyncio.SelectorEventLoop(selectors.SelectSelector())
    ) as runner:
        return runner.run(main)


class Lateness:
    """By how much timers were late, in seconds."""

    def __init__(self):
        self.values = []

    def record(self, planned):
        self.values.append(now() - planned)

    @contextlib.asynccontextmanager
    async def observed(self):
        """Starts a timer again and again during the enclosed work, and records how late it is."""

        async def observe():
            while True:
                planned = now() + PAUSE_BETWEEN_TIMERS
                await asyncio.sleep(PAUSE_BETWEEN_TIMERS)
                self.record(planned)

        task = asyncio.create_task(observe())
        yield
        task.cancel()

    def quantiles(self):
        """The median, the 99th percentile and the maximum."""
        ordered = sorted(self.values) or [0.0]
        return [
            ordered[min(int(share * len(ordered)), len(ordered) - 1)] for share in (0.5, 0.99, 1)
        ]


def was_disturbed(*lateness):
    """Whether the machine was too busy for precise timers, by the quantiles of their lateness in some programs."""
    return any(p99 > MAX_LATENESS for _, p99, _ in filter(None, lateness))
