"""Runs a setup once: starts it, measures idle service times, and applies the workload."""

import asyncio
import dataclasses
import gc

from . import clients, clock, flows, workload
from .estimates import quantile
from .operations import Log
from .scenarios import faults_of, period, warmup_of
from .setup import Overhead
from .traffic import Traffic
from .units import names, seconds

# Requests to measure a service time, and the pause between them in seconds.
SERVICE_REQUESTS = 300
SERVICE_PAUSE = 0.002
SERVICE_SHARES = (0, 0.1, 0.25, 0.5, 0.75, 0.9, 0.95, 0.99, 1)


@dataclasses.dataclass
class Measurement:
    """What one run has shown."""

    log: Log
    services: dict  # scenario keys with the distributions of idle service times
    client_lateness: clock.Quantiles
    relay_lateness: clock.Quantiles | None
    traffic: Traffic | None
    flows: list  # of a scenario with steps, whose `log` is empty

    @property
    def was_disturbed(self):
        return clock.was_disturbed(self.client_lateness, self.relay_lateness)


@dataclasses.dataclass
class Series:
    """All runs of a setup."""

    runs: list[Measurement]
    duration: float  # of each run, in seconds
    priority: str  # as `precise_timers` names it

    @property
    def was_disturbed(self):
        return any(run.was_disturbed for run in self.runs)


async def measure(setup, duration):
    """Measures one trial of this many seconds."""
    scenario = setup.scenario
    processes = setup.processes
    has_flows = flows.has_flows(scenario)
    plan = flows.plan if has_flows else workload.plan
    planned = plan(scenario, duration, processes.seed)

    await setup.start()
    services = {key: await service_time(work) for key, work in setup.services().items()}

    setup.trial_start = clock.now() + 0.1
    processes.start_delays(setup.trial_start)
    schedule_outages(scenario, processes, setup.trial_start)

    lateness = clock.Lateness()
    operations = []
    finished_flows = []
    # A garbage collection would stop all clients for some milliseconds.
    gc.disable()
    try:
        if has_flows:
            finished_flows = await flows.run(setup, planned, lateness)
        else:
            operations = await clients.run(setup, planned, client_timeout(scenario), lateness)
    finally:
        gc.enable()

    lost_writes = await setup.lost_writes(warmup_of(scenario))
    return Measurement(
        log=Log(operations, lost_writes),
        services=services,
        client_lateness=lateness.quantiles(),
        relay_lateness=processes.relay_lateness(),
        traffic=setup.traffic,
        flows=finished_flows,
    )


def schedule_outages(scenario, processes, trial_start):
    """Plans when programs end and start again because their location is down."""
    loop = asyncio.get_running_loop()
    for fault in faults_of(scenario):
        if outage := fault["what"].get("site-down"):
            start, end = period(fault)
            loop.call_at(trial_start + start, processes.fail, names(outage["at"]))
            loop.call_at(trial_start + end, processes.restore, names(outage["at"]))


async def service_time(work):
    """Does some work again and again.

    Returns the distribution of its duration, as a scenario writes it.
    """
    durations = [await time_once(work) for _ in range(SERVICE_REQUESTS)]

    points = []
    for share in SERVICE_SHARES:
        nanoseconds = quantile(durations, share) * 1e9
        points.append(f'{{ at = {share}, value = "{nanoseconds:.0f}ns" }}')
    return f"{{ quantiles = [{', '.join(points)}] }}"


async def time_once(work):
    """How many seconds some work takes after a pause."""
    if isinstance(work, Overhead):
        return max(0, await time_once(work.whole) - await time_once(work.part))

    await asyncio.sleep(SERVICE_PAUSE)
    start = clock.now()
    await work()
    return clock.now() - start


def client_timeout(scenario):
    """How long clients wait for an answer, in seconds.

    The timeout of a namespace with caches is that of the caches.
    """
    stores = [namespace for namespace in scenario["namespace"].values() if "cache" not in namespace]
    tables = [*scenario["client"].values(), *stores]
    timeouts = [seconds(table["timeout"]) for table in tables if "timeout" in table]

    if timeouts:
        return min(timeouts)
    return 5.0 if "fault" in scenario else float("inf")
