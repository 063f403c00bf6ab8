"""Raises scheduling priority to keep timers accurate on a busy machine."""

import contextlib
import ctypes
import os
import resource

PR_SET_TIMERSLACK = 29
# The kernel kills a real-time process that runs this long without blocking, so a busy loop can't
# lock up the machine.
MAX_SECONDS_WITHOUT_WAITING = 5
NICENESS = -15
# Real-time priorities. Clients and relays preempt stores, because a late timer would skew the
# measurement.
STORES = 1
TIMERS = 2


@contextlib.contextmanager
def precise_timers():
    """Raises this process's priority as far as permitted. New child processes inherit it.

    Yields a description of the resulting priority.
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
    """Requests real-time scheduling, falling back to a lower nice value. Describes the outcome."""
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
    """Sets this process's real-time priority. Does nothing under normal scheduling."""
    if os.sched_getscheduler(0) == os.SCHED_RR:
        os.sched_setparam(0, os.sched_param(priority))
