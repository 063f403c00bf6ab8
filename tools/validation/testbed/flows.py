"""Flows: what the clients of a scenario do in several steps, and where it breaks.

A read with `keep` asks for the version that it requires by name, as a page does with its assets, so
the real system decides whether it breaks. Other reads ask for the key and compare the version. See
docs/src/model/flows.md.
"""

import asyncio
import dataclasses
import random

from . import clock
from .distributions import sampler
from .scenarios import refuse_totals, refuse_unsupported, warmup_of
from .units import names
from .workload import arrivals, chooser, waits

CLIENT_KEYS = {"at", "namespace", "arrivals", "per_location", "steps"}
STEP_KEYS = {"read", "write", "at", "session", "after", "retries", "keep", "by_version"}


@dataclasses.dataclass(slots=True)
class Step:
    """A step of one flow, with all that is random drawn."""

    kind: str  # "read" or "write"
    namespace: str
    at: str
    after: float  # the time since the end of the step before
    retries: list  # the wait before each retry
    is_by_name: bool


@dataclasses.dataclass(slots=True)
class Flow:
    """One flow. Times are in seconds, `start` and `end` since the start of the trial."""

    client: str
    item: int
    start: float
    steps: list
    end: float | None = None
    cause: str | None = None  # why it broke: "too_new", "too_old", "read_your_writes" or "error"
    retries: int = 0
    error: str | None = None


def has_flows(scenario):
    """Whether any client has steps. Then all clients of the scenario are carried out as flows."""
    return any("steps" in client for client in scenario["client"].values())


def plan(scenario, duration, seed):
    """All flows of a trial, in order of their start."""
    if "fault" in scenario:
        raise ValueError("the testbed does not support faults with flows")

    flows = []
    for name, client in scenario["client"].items():
        where = f"with flows (client.{name})"
        refuse_unsupported(client, CLIENT_KEYS, where)
        for step in steps_of(client):
            refuse_unsupported(step, STEP_KEYS, where)
        refuse_totals(client, name)

        for at in names(client["at"]):
            flows += flows_at(scenario, name, at, duration, seed)
    return sorted(flows, key=lambda flow: flow.start)


def flows_at(scenario, name, at, duration, seed):
    """The flows of one client at one location.

    As in `workload.plan`, the reads of each key begin at a random time in the first half of the
    warm-up.
    """
    client = scenario["client"][name]
    steps = steps_of(client)
    kind, namespace = action(steps[0])
    keys = scenario["namespace"][namespace]["keys"]

    # Clients that begin with the same key share its first time, or the earliest of theirs would
    # count.
    phases = random.Random(f"{seed}/first reads/{namespace}/{at}")
    latest = warmup_of(scenario) / 2
    first_reads = [phases.uniform(0, latest) for _ in range(keys["count"])]

    rng = random.Random(f"{seed}/{name}/{at}")
    choose = chooser(keys, {}, rng)
    for start in arrivals(client["arrivals"], duration, rng):
        item = choose()
        if kind != "read" or start >= first_reads[item]:
            yield Flow(name, item, start, [draw(step, at, rng) for step in steps])


def steps_of(client):
    """A client without steps has flows of one read."""
    return client.get("steps") or [{"read": client["namespace"]}]


def action(step):
    """The kind and the namespace of a step of a scenario."""
    kind = "read" if "read" in step else "write"
    return kind, step[kind]


def draw(step, at, rng):
    """A step of a scenario, for a user at a location."""
    kind, namespace = action(step)
    return Step(
        kind=kind,
        namespace=namespace,
        at=rng.choice(names(step.get("at", at))),
        after=sampler(step.get("after", "0s"))(rng),
        retries=waits(step.get("retries"), rng),
        is_by_name="keep" in step,
    )


async def run(setup, flows, lateness):
    """Carries out the planned flows, each to its end. Returns them, with what happened."""
    commits = {}
    async with asyncio.TaskGroup() as running:
        for flow in flows:
            start = setup.trial_start + flow.start
            await asyncio.sleep(start - clock.now())
            lateness.record(start)
            running.create_task(User(setup, flow, commits).carry_out())
    return flows


class User:
    """Carries out one flow.

    `commits` has the time of each key and version, and is shared by all users.
    """

    def __init__(self, setup, flow, commits):
        self.setup = setup
        self.flow = flow
        self.commits = commits
        self.written = {}  # versions by key
        self.seen = None  # the version of the last read

    async def carry_out(self):
        flow = self.flow
        flow.start = self.setup.now()

        for step in flow.steps:
            if step.after:
                await asyncio.sleep(step.after)
            key = self.setup.key(step.namespace, flow.item)
            flow.cause = await self.with_retries(step, key)
            if flow.cause:
                break

        flow.end = self.setup.now()

    async def with_retries(self, step, key):
        """Carries out a step. Returns why it failed for good, or `None`."""
        for wait in step.retries:
            cause = await self.attempt(step, key)
            # No retry brings an older version back.
            if cause in (None, "too_new"):
                return cause
            self.flow.retries += 1
            await asyncio.sleep(wait)
        return await self.attempt(step, key)

    async def attempt(self, step, key):
        """Tries a step once. Returns why it failed, or `None`."""
        try:
            if step.kind == "write":
                return await self.write(step.at, key)
            if step.is_by_name:
                return await self.read_by_name(step.at, key)
            return await self.read(step.at, key)
        except Exception as error:
            self.flow.error = repr(error)
            return "error"

    async def write(self, at, key):
        version, committed = await self.setup.write(at, key)
        self.written[key] = version
        self.commits[key, version] = committed

    async def read(self, at, key):
        """Reads a key, and compares its version with what the flow has written or seen.

        Keys of one change are always written together, so versions with the same number belong
        together.
        """
        found = await self.setup.read(at, key)
        if key in self.written:
            return "read_your_writes" if found < self.written[key] else None
        if self.seen is not None and found != self.seen:
            return "too_new" if found > self.seen else "too_old"
        self.seen = found
        return None

    async def read_by_name(self, at, key):
        """Asks for the version that the flow has seen."""
        if await self.setup.has_version(at, key, self.seen):
            return None
        return "too_new" if (key, self.seen + 1) in self.commits else "too_old"
