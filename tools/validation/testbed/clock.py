"""Provides an event loop with high-resolution timers and measures timer jitter."""

import asyncio
import contextlib
import selectors
import time
import typing

now = time.monotonic
# A p99 timer lateness above this many seconds skews the results.
MAX_LATENESS = 0.001
SAMPLE_INTERVAL = 0.005


def run(main):
    """Runs a coroutine to completion on the high-resolution event loop."""
    with asyncio.Runner(loop_factory=precise_loop) as runner:
        return runner.run(main)


def precise_loop():
    # `select` has microsecond resolution. The default, `epoll`, rounds up to whole milliseconds.
    return asyncio.SelectorEventLoop(selectors.SelectSelector())


class Quantiles(typing.NamedTuple):
    """A summary of one process's timer lateness, in seconds."""

    median: float
    p99: float
    max: float


class Lateness:
    """Tracks how long after their deadlines timers fire, in seconds."""

    def __init__(self):
        self.values = []

    def record(self, deadline):
        self.values.append(now() - deadline)

    @contextlib.asynccontextmanager
    async def observed(self):
        """Samples lateness with a periodic timer while the `async with` block runs."""

        async def observe():
            while True:
                deadline = now() + SAMPLE_INTERVAL
                await asyncio.sleep(SAMPLE_INTERVAL)
                self.record(deadline)

        task = asyncio.create_task(observe())
        yield
        task.cancel()

    def quantiles(self):
        ordered = sorted(self.values) or [0.0]
        count = len(ordered)
        return Quantiles(ordered[count // 2], ordered[int(0.99 * count)], ordered[-1])


def worst(lateness):
    """Returns the field-wise maximum of the given `Quantiles`, or `None` if there aren't any."""
    summaries = [quantiles for quantiles in lateness if quantiles]
    if not summaries:
        return None
    return Quantiles(*(max(values) for values in zip(*summaries)))


def was_disturbed(*lateness):
    """Returns whether any process's p99 timer lateness shows that the machine was overloaded."""
    return any(quantiles.p99 > MAX_LATENESS for quantiles in lateness if quantiles)
