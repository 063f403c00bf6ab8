"""The base class for setups, which run a scenario's stores and caches as real processes."""

import asyncio
import contextlib
from collections.abc import Callable
from typing import NamedTuple

from . import clock
from .network import Network


class Overhead(NamedTuple):
    """A service time that can't be measured in isolation, so it's timed as `whole` minus `part`."""

    whole: Callable
    part: Callable


class Setup:
    """An adapter for a real system. Subclasses start its processes and implement client operations.

    See README.md for how to add a setup.
    """

    def __init__(self, scenario, processes):
        self.scenario = scenario
        self.processes = processes
        self.name = processes.scenario.stem
        self.network = Network(scenario, f"{processes.seed}/clients")
        self.trial_start = float("inf")
        self.traffic = None  # set to a `Traffic` by setups that record cache activity

    async def start(self):
        """Starts the processes and waits until they are ready."""
        raise NotImplementedError

    async def read(self, at, key):
        """Reads `key` from location `at` and returns its version, or 0 if it was never written."""
        raise NotImplementedError

    async def write(self, at, key):
        """Writes `key` from location `at`.

        Returns the store-assigned version and the commit time on the `self.now()` clock.
        """
        raise NotImplementedError

    async def delete(self, at, key):
        """Deletes `key`. A delete creates a version, so the return value matches `write`."""
        raise NotImplementedError

    def key(self, namespace, item):
        """Maps a flow step's namespace and item to a store key."""
        return item

    async def has_version(self, at, key, version):
        """Requests `version` of `key` by name and returns whether it's available.

        Flow steps that set `keep` use this.
        """
        raise NotImplementedError

    async def lost_writes(self, warmup):
        """Returns the fraction of writes committed after warm-up that the store lost.

        The testbed calls this after the trial. Setups that don't track lost writes return `None`.
        """
        return None

    def services(self):
        """Returns the service times to calibrate while the system is idle.

        The dict maps each scenario key to an `Overhead` or to a function that does the work once.
        """
        return {}

    def now(self):
        """Returns the seconds since the trial started, or a negative value before then."""
        return clock.now() - self.trial_start

    @contextlib.asynccontextmanager
    async def exchange(self, requester, responder, request="request", response="response"):
        """Adds the request delay before the `async with` body and the response delay after it."""
        await self.message(requester, responder, request)
        yield
        await self.message(requester, responder, response)

    async def message(self, requester, responder, leg):
        """Sleeps for one message's network delay. Never returns if the message is dropped."""
        if requester == responder and leg in ("request", "response"):
            return

        delay = self.network.delay(requester, responder, leg, self.now())
        if delay is None:
            await asyncio.get_running_loop().create_future()
        elif delay > 0:
            await asyncio.sleep(delay)
