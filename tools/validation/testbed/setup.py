"""The base of all setups: stores and caches of a scenario as real processes."""

import asyncio
import contextlib
from collections.abc import Callable
from typing import NamedTuple

from . import clock
from .network import Network


class Overhead(NamedTuple):
    """Work that cannot be done alone. Its service time is that of `whole` minus that of `part`."""

    whole: Callable
    part: Callable


class Setup:
    """Subclasses start processes and say how clients use them.

    README.md explains how to write one.
    """

    def __init__(self, scenario, processes):
        self.scenario = scenario
        self.processes = processes
        self.name = processes.scenario.stem
        self.network = Network(scenario, f"{processes.seed}/clients")
        self.trial_start = float("inf")
        self.traffic = None  # a `Traffic`, if the setup has caches and counts what they do

    async def start(self):
        """Starts the processes and waits until they are ready."""
        raise NotImplementedError

    async def read(self, at, key):
        """Reads a key for a client at a location.

        Returns the version, 0 if the key was never written.
        """
        raise NotImplementedError

    async def write(self, at, key):
        """Writes a key for a client at a location.

        Returns the version, as numbered by the store, and `self.now()` at the commit.
        """
        raise NotImplementedError

    async def delete(self, at, key):
        """Deletes a key. Returns the same as `write`: a deletion is a version, too."""
        raise NotImplementedError

    def key(self, namespace, item):
        """The key of an item in a namespace, for the steps of flows."""
        return item

    async def has_version(self, at, key, version):
        """Asks for one version of a key by its name, for a step with `keep`.

        Returns whether it can be had.
        """
        raise NotImplementedError

    async def lost_writes(self, warmup):
        """The share of the writes after the warm-up that committed, but that the store has lost.

        It is called after the trial. `None` means that the setup does not look for them.
        """
        return None

    def services(self):
        """Service times to measure while the processes are idle.

        Returns keys of the scenario, each with a function that does the work once, or an
        `Overhead`.
        """
        return {}

    def now(self):
        """Seconds since the start of the trial; negative before it."""
        return clock.now() - self.trial_start

    @contextlib.asynccontextmanager
    async def exchange(self, asking, answering, request="request", response="response"):
        """Delays the enclosed work as a request between locations, and its end as the response."""
        await self.message(asking, answering, request)
        yield
        await self.message(asking, answering, response)

    async def message(self, asking, answering, leg):
        """Waits as long as a message travels; forever if it is lost."""
        if asking == answering and leg in ("request", "response"):
            return

        delay = self.network.delay(asking, answering, leg, self.now())
        if delay is None:
            await asyncio.get_running_loop().create_future()
        elif delay > 0:
            await asyncio.sleep(delay)
