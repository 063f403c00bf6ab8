"""Open-loop clients: operations start on schedule, even if earlier ones are still in flight."""

import asyncio
import contextlib

from . import clock
from .operations import Operation

DRAIN_TIMEOUT_SECONDS = 5


async def run(setup, schedule, timeout, lateness):
    """Runs the schedule and returns its operations once they finish or the drain times out."""
    operations = []
    running = set()
    for plan in schedule:
        start = setup.trial_start + plan.start
        await asyncio.sleep(start - clock.now())
        lateness.record(start)

        kind = "write" if plan.kind == "delete" else plan.kind
        operation = Operation(plan.client, kind, plan.key, setup.now())
        operations.append(operation)

        task = asyncio.create_task(run_with_retries(setup, plan, operation, timeout))
        running.add(task)
        task.add_done_callback(running.discard)

    if running:
        await asyncio.wait(running, timeout=DRAIN_TIMEOUT_SECONDS)
    for task in running:
        task.cancel()
    return operations


async def run_with_retries(setup, plan, operation, timeout):
    for backoff in plan.retries:
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(attempt(setup, plan, operation, timeout), timeout)
        if operation.answered:
            return
        await asyncio.sleep(backoff)
    await attempt(setup, plan, operation, timeout)


async def attempt(setup, plan, operation, timeout):
    """Makes one attempt and records the outcome in `operation`.

    A response after `timeout` counts as a failure. The caller cancels timed-out attempts, except
    the last.
    """
    start = setup.now()
    request_delay, response_delay = plan.access
    if request_delay:
        await asyncio.sleep(request_delay)

    try:
        if plan.kind == "read":
            operation.version = await setup.read(plan.at, plan.key)
        else:
            change = setup.write if plan.kind == "write" else setup.delete
            operation.version, operation.committed = await change(plan.at, plan.key)
        if response_delay:
            await asyncio.sleep(response_delay)
        operation.answered = setup.now() - start <= timeout
    except Exception as error:
        operation.error = repr(error)

    operation.end = min(setup.now(), start + timeout)
