"""Precise timers, also while other programs use the machine."""

import contextlib
import ctypes
import os
import resource

PR_SET_TIMERSLACK = 29
# A program that runs longer than this without waiting for anything is killed, so that it cannot
# block the machine.
MAX_SECONDS_WITHOUT_WAITING = 5
NICENESS = -15
# Real-time priorities. Stores wait for clients and relays, because late timers would change the
# measured times.
STORES = 1
TIMERS = 2


@contextlib.contextmanager
def precise_timers():
    """Gives this process, and those that it starts meanwhile, the best priority that it may have.

    Yields the name of this priority.
    """
    ctypes.CDLL(None).prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0)
    niceness = os.getpriority(os.PRIO_PROCESS, 0)
    limits = resource.getrlimit(resource.RLIMIT_RTTIME)

    try:
        yield raise_priority()
    finally:
        os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
        resource.setrlimit(resource.RLIMIT_RTTIME, limits)
        if os.getpriority(os.PRIO_PROCESS, 0) != niceness:
            os.setpriority(os.PRIO_PROCESS, 0, niceness)


def raise_priority():
    """Tries real-time priority, then a lower niceness. Returns the name of what it got."""
    with contextlib.suppress(PermissionError):
        _, hard_limit = resource.getrlimit(resource.RLIMIT_RTTIME)
        microseconds = MAX_SECONDS_WITHOUT_WAITING * 1_000_000
        resource.setrlimit(resource.RLIMIT_RTTIME, (microseconds, hard_limit))
        os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(TIMERS))
        return "real-time"

    with contextlib.suppress(PermissionError):
        os.setpriority(os.PRIO_PROCESS, 0, NICENESS)
        return f"niceness {NICENESS}"

    return "normal"


def set_real_time(priority):
    """Changes the priority of this process if it has real-time priority."""
    if os.sched_getscheduler(0) == os.SCHED_RR:
        os.sched_setparam(0, os.sched_param(priority))
