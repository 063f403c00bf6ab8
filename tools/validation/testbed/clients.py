"""Clients that start operations at planned times, without waiting for earlier answers."""

import asyncio
import contextlib

from . import clock
from .operations import Operation

SECONDS_FOR_LAST_ANSWERS = 5


async def run(setup, planned, timeout, lateness):
    """Carries out the planned operations. Returns them after the last answer."""
    operations = []
    running = set()
    for plan in planned:
        start = setup.trial_start + plan.start
        await asyncio.sleep(start - clock.now())
        lateness.record(start)

        kind = "write" if plan.kind == "delete" else plan.kind
        operation = Operation(plan.client, kind, plan.key, setup.now())
        operations.append(operation)

        task = asyncio.create_task(carry_out(setup, plan, operation, timeout))
        running.add(task)
        task.add_done_callback(running.discard)

    if running:
        await asyncio.wait(running, timeout=SECONDS_FOR_LAST_ANSWERS)
    for task in running:
        task.cancel()
    return operations


async def carry_out(setup, plan, operation, timeout):
    """Carries out one operation, with the retries of its client."""
    for wait in plan.retries:
        with contextlib.suppress(TimeoutError):
            await asyncio.wait_for(attempt(setup, plan, operation, timeout), timeout)
        if operation.answered:
            return
        await asyncio.sleep(wait)
    await attempt(setup, plan, operation, timeout)


async def attempt(setup, plan, operation, timeout):
    """Tries an operation once.

    After `timeout` its client does not wait any longer, but the last attempt continues.
    """
    start = setup.now()
    there, back = plan.access
    if there:
        await asyncio.sleep(there)

    try:
        if plan.kind == "read":
            operation.version = await setup.read(plan.at, plan.key)
        else:
            change = setup.write if plan.kind == "write" else setup.delete
            operation.version, operation.committed = await change(plan.at, plan.key)
        if back:
            await asyncio.sleep(back)
        operation.answered = setup.now() - start <= timeout
    except Exception as error:
        operation.error = repr(error)

    operation.end = min(setup.now(), start + timeout)
