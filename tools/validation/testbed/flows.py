"""Runs flows (scripted user journeys) against a real system and records why they fail.

A read with `keep` requests a specific version, the way a page references a fingerprinted asset, so
the real system determines whether it succeeds. Any other read fetches the key and checks the
version on the client. See docs/src/model/flows.md.
"""

import asyncio
import dataclasses
import random

from . import clock
from .distributions import sampler
from .scenarios import reject_totals, reject_unsupported, warmup_seconds
from .units import names
from .workload import arrivals, chooser, waits

CLIENT_KEYS = {"at", "namespace", "arrivals", "per_location", "steps"}
STEP_KEYS = {"read", "write", "at", "session", "after", "retries", "keep", "by_version"}


@dataclasses.dataclass(slots=True)
class Step:
    """A flow step with its location and delays already sampled."""

    kind: str  # "read" or "write"
    namespace: str
    at: str
    after: float  # think time after the previous step ends
    retries: list  # backoff before each retry
    is_by_name: bool


@dataclasses.dataclass(slots=True)
class Flow:
    """A planned flow and its outcome. `start` and `end` are in seconds since the trial started."""

    client: str
    item: int
    start: float
    steps: list
    end: float | None = None
    cause: str | None = None  # on failure: "too_new", "too_old", "read_your_writes", or "error"
    retries: int = 0
    error: str | None = None


def has_flows(scenario):
    """Returns whether any client defines steps, in which case every client runs as a flow."""
    return any("steps" in client for client in scenario["client"].values())


def plan(scenario, duration, seed):
    """Generates a trial's flows, sorted by start time."""
    if "fault" in scenario:
        raise ValueError("the testbed does not support faults with flows")

    flows = []
    for name, client in scenario["client"].items():
        where = f"with flows (client.{name})"
        reject_unsupported(client, CLIENT_KEYS, where)
        for step in client_steps(client):
            reject_unsupported(step, STEP_KEYS, where)
        reject_totals(client, name)

        for at in names(client["at"]):
            flows += flows_at(scenario, name, at, duration, seed)
    return sorted(flows, key=lambda flow: flow.start)


def flows_at(scenario, name, at, duration, seed):
    """Yields the flows for client `name` at location `at`.

    Like `workload.plan`, this randomly staggers each key's first read over the first half of the
    warmup, so that cache entries don't expire in lockstep.
    """
    client = scenario["client"][name]
    steps = client_steps(client)
    kind, namespace = action(steps[0])
    keys = scenario["namespace"][namespace]["keys"]

    # Leave the client name out of the seed, so clients that start on the same key share its offset.
    # With independent offsets, the earliest would win.
    phases = random.Random(f"{seed}/first reads/{namespace}/{at}")
    latest = warmup_seconds(scenario) / 2
    first_reads = [phases.uniform(0, latest) for _ in range(keys["count"])]

    rng = random.Random(f"{seed}/{name}/{at}")
    choose = chooser(keys, {}, rng)
    for start in arrivals(client["arrivals"], duration, rng):
        item = choose()
        if kind != "read" or start >= first_reads[item]:
            yield Flow(name, item, start, [draw(step, at, rng) for step in steps])


def client_steps(client):
    """Returns the client's steps, defaulting to a single read."""
    return client.get("steps") or [{"read": client["namespace"]}]


def action(step):
    """Returns a scenario step's `(kind, namespace)`."""
    kind = "read" if "read" in step else "write"
    return kind, step[kind]


def draw(step, at, rng):
    """Samples a concrete `Step` from a scenario step, for a user at location `at`."""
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
    """Runs every flow to completion and returns `flows` with the outcomes filled in."""
    commits = {}
    async with asyncio.TaskGroup() as tasks:
        for flow in flows:
            start = setup.trial_start + flow.start
            await asyncio.sleep(start - clock.now())
            lateness.record(start)
            tasks.create_task(User(setup, flow, commits).carry_out())
    return flows


class User:
    """Executes a single flow.

    All users share `commits`, which maps `(key, version)` to commit time.
    """

    def __init__(self, setup, flow, commits):
        self.setup = setup
        self.flow = flow
        self.commits = commits
        self.written = {}  # key -> version that this flow wrote
        self.seen = None  # version that later reads must match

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
        """Runs a step with retries. Returns the final failure cause, or `None` on success."""
        for backoff in step.retries:
            cause = await self.attempt(step, key)
            # "too_new" is permanent: retrying can't bring back an older version.
            if cause in (None, "too_new"):
                return cause
            self.flow.retries += 1
            await asyncio.sleep(backoff)
        return await self.attempt(step, key)

    async def attempt(self, step, key):
        """Runs a step once. Returns the failure cause, or `None` on success."""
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
        """Reads a key and checks its version against the flow's earlier writes and reads.

        Related keys are always written together, so their version numbers are comparable.
        """
        version = await self.setup.read(at, key)
        if key in self.written:
            return "read_your_writes" if version < self.written[key] else None
        if self.seen is not None and version != self.seen:
            return "too_new" if version > self.seen else "too_old"
        self.seen = version
        return None

    async def read_by_name(self, at, key):
        """Requests the exact version that the flow read earlier. Returns any failure cause."""
        if await self.setup.has_version(at, key, self.seen):
            return None
        return "too_new" if (key, self.seen + 1) in self.commits else "too_old"
