"""An event loop with precise timers, and how late its timers are."""

import asyncio
import contextlib
import selectors
import time
import typing

now = time.monotonic
# Timers that are later than this in one of a hundred cases change the results.
MAX_LATENESS = 0.001
PAUSE_BETWEEN_TIMERS = 0.005


def run(main):
    """Runs a coroutine with precise timers."""
    with asyncio.Runner(loop_factory=precise_loop) as runner:
        return runner.run(main)


def precise_loop():
    # `select` waits to the microsecond. The default `epoll` rounds timers up to a millisecond.
    return asyncio.SelectorEventLoop(selectors.SelectSelector())


class Quantiles(typing.NamedTuple):
    """How late the timers of a program were, in seconds."""

    median: float
    p99: float
    max: float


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
        ordered = sorted(self.values) or [0.0]
        count = len(ordered)
        return Quantiles(ordered[count // 2], ordered[int(0.99 * count)], ordered[-1])


def worst(lateness):
    """The largest of each of several `Quantiles`; `None` if there are none."""
    known = [quantiles for quantiles in lateness if quantiles]
    if not known:
        return None
    return Quantiles(*(max(values) for values in zip(*known)))


def was_disturbed(*lateness):
    """Whether the machine was too busy for precise timers, by the `Quantiles` of some programs."""
    return any(quantiles.p99 > MAX_LATENESS for quantiles in lateness if quantiles)
