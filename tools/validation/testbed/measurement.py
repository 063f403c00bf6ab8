"""Runs an arrangement once: starts its processes, measures idle service times, then carries out the workload."""

import asyncio
import dataclasses
import gc

from . import clients, clock, flows
from .estimates import quantile
from .operations import Log
from .traffic import Traffic
from .units import names, seconds
from .workload import plan

# Requests to measure a service time, and the pause between them in seconds.
SERVICE_REQUESTS = 300
SERVICE_PAUSE = 0.002
SERVICE_SHARES = (0, 0.1, 0.25, 0.5, 0.75, 0.9, 0.95, 0.99, 1)


@dataclasses.dataclass
class Measurement:
    log: Log
    services: dict  # scenario keys with the distributions of idle service times
    client_lateness: list  # median, 99th percentile and maximum in seconds
    relay_lateness: list
    traffic: Traffic | None
    flows: list = ()  # of a scenario with steps, whose `log` is empty

    @property
    def was_disturbed(self):
        return clock.was_disturbed(self.client_lateness, self.relay_lateness)


async def measure(arrangement, duration):
    """Measures one trial of this many seconds."""
    scenario, processes = arrangement.scenario, arrangement.processes
    has_flows = flows.has_flows(scenario)
    planned = (flows.plan if has_flows else plan)(scenario, duration, processes.seed)
    await arrangement.start()
    services = {key: await service_time(work) for key, work in arrangement.services().items()}
    arrangement.trial_start = clock.now() + 0.1
    processes.start_delays(arrangement.trial_start)
    schedule_outages(scenario, processes, arrangement.trial_start)
    lateness = clock.Lateness()
    # A garbage collection would stop all clients for some milliseconds.
    gc.disable()
    try:
        if has_flows:
            operations, followed = [], await flows.run(arrangement, planned, lateness)
        else:
            operations, followed = (
                await clients.run(arrangement, planned, client_timeout(scenario), lateness),
                (),
            )
    finally:
        gc.enable()
    lost_writes = await arrangement.lost_writes(seconds(scenario.get("warmup", "0s")))
    log = Log(operations, lost_writes)
    return Measurement(
        log,
        services,
        lateness.quantiles(),
        processes.relay_lateness(),
        arrangement.traffic,
        followed,
    )


def schedule_outages(scenario, processes, trial_start):
    """Plans when programs end and start again because their location is down."""
    loop = asyncio.get_running_loop()
    for fault in scenario.get("fault", {}).values():
        if outage := fault["what"].get("site-down"):
            start = trial_start + seconds(fault["at"])
            loop.call_at(start, processes.fail, names(outage["at"]))
            loop.call_at(start + seconds(fault["for"]), processes.restore, names(outage["at"]))


async def service_time(work):
    """Does some work again and again. Returns the distribution of its duration, as a scenario writes it."""
    durations = []
    for _ in range(SERVICE_REQUESTS):
        await asyncio.sleep(SERVICE_PAUSE)
        start = clock.now()
        await work()
        durations.append(clock.now() - start)
    points = (
        f'{{ at = {share}, value = "{quantile(durations, share) * 1e9:.0f}ns" }}'
        for share in SERVICE_SHARES
    )
    return f"{{ quantiles = [{', '.join(points)}] }}"


def client_timeout(scenario):
    """How long clients wait for an answer, in seconds. The timeout of a namespace with caches is that of the caches."""
    stores = [namespace for namespace in scenario["namespace"].values() if "cache" not in namespace]
    tables = [*scenario["client"].values(), *stores]
    default = 5.0 if "fault" in scenario else float("inf")
    return min(
        (seconds(table["timeout"]) for table in tables if "timeout" in table), default=default
    )
