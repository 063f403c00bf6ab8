"""Runs a setup once: starts it, measures idle service times, and applies the workload."""

import asyncio
import dataclasses
import gc

from . import clients, clock, flows, workload
from .estimates import quantile
from .operations import Log
from .scenarios import failed_machines, period, scenario_faults, warmup_seconds
from .setup import Overhead
from .traffic import Traffic
from .units import names, seconds

# The sample size for each service time, and the pause between requests in seconds.
SERVICE_REQUESTS = 300
SERVICE_PAUSE = 0.002
SERVICE_QUANTILES = (0, 0.1, 0.25, 0.5, 0.75, 0.9, 0.95, 0.99, 1)


@dataclasses.dataclass
class Measurement:
    """The results of a single run."""

    log: Log
    services: dict  # scenario key -> idle service time distribution
    client_lateness: clock.Quantiles
    relay_lateness: clock.Quantiles | None
    traffic: Traffic | None
    flows: list  # replaces the operations in `log` if the scenario has steps

    @property
    def was_disturbed(self):
        return clock.was_disturbed(self.client_lateness, self.relay_lateness)


@dataclasses.dataclass
class Series:
    """Repeated runs of the same setup."""

    runs: list[Measurement]
    duration: float  # seconds per run
    priority: str  # scheduling priority reported by `precise_timers`

    @property
    def was_disturbed(self):
        return any(run.was_disturbed for run in self.runs)


async def measure(setup, duration):
    """Starts and calibrates `setup`, then measures one trial lasting `duration` seconds."""
    scenario = setup.scenario
    processes = setup.processes
    has_flows = flows.has_flows(scenario)
    plan = flows.plan if has_flows else workload.plan
    schedule = plan(scenario, duration, processes.seed)

    await setup.start()
    services = {key: await service_time(work) for key, work in setup.services().items()}

    setup.trial_start = clock.now() + 0.1
    processes.start_delays(setup.trial_start)
    schedule_outages(scenario, processes, setup.trial_start)

    lateness = clock.Lateness()
    operations = []
    finished_flows = []
    # A GC pause would stall every client for several milliseconds.
    gc.disable()
    try:
        if has_flows:
            finished_flows = await flows.run(setup, schedule, lateness)
        else:
            operations = await clients.run(setup, schedule, client_timeout(scenario), lateness)
    finally:
        gc.enable()

    lost_writes = await setup.lost_writes(warmup_seconds(scenario))
    return Measurement(
        log=Log(operations, lost_writes),
        services=services,
        client_lateness=lateness.quantiles(),
        relay_lateness=processes.relay_lateness(),
        traffic=setup.traffic,
        flows=finished_flows,
    )


def schedule_outages(scenario, processes, trial_start):
    """Schedules a process kill and restart for each `site-down` fault, and a kill for each machine
    that fails."""
    loop = asyncio.get_running_loop()
    for fault in scenario_faults(scenario):
        if outage := fault["what"].get("site-down"):
            start, end = period(fault)
            loop.call_at(trial_start + start, processes.fail, names(outage["at"]))
            loop.call_at(trial_start + end, processes.restore, names(outage["at"]))
        elif machines := failed_machines(fault):
            at = names(fault["what"]["replica-down"]["at"])
            loop.call_at(trial_start + period(fault).start, processes.fail, at, machines)


async def service_time(work):
    """Times `work` repeatedly and returns its latency distribution in scenario (TOML) syntax."""
    durations = [await time_once(work) for _ in range(SERVICE_REQUESTS)]

    points = []
    for q in SERVICE_QUANTILES:
        nanoseconds = quantile(durations, q) * 1e9
        points.append(f'{{ at = {q}, value = "{nanoseconds:.0f}ns" }}')
    return f"{{ quantiles = [{', '.join(points)}] }}"


async def time_once(work):
    """Pauses, then times `work` in seconds. For an `Overhead`, returns `whole` minus `part`."""
    if isinstance(work, Overhead):
        return max(0, await time_once(work.whole) - await time_once(work.part))

    await asyncio.sleep(SERVICE_PAUSE)
    start = clock.now()
    await work()
    return clock.now() - start


def client_timeout(scenario):
    """Returns the client request timeout, in seconds.

    Ignores cached namespaces, whose `timeout` applies to the caches' upstream requests.
    """
    stores = [namespace for namespace in scenario["namespace"].values() if "cache" not in namespace]
    tables = [*scenario["client"].values(), *stores]
    timeouts = [seconds(table["timeout"]) for table in tables if "timeout" in table]

    if timeouts:
        return min(timeouts)
    return 5.0 if "fault" in scenario else float("inf")
