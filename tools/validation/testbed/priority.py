"""Precise timers, also while other programs use the machine."""

import contextlib
import ctypes
import os
import resource

PR_SET_TIMERSLACK = 29
# A program that runs longer than this without waiting for anything is killed, so that it cannot block the machine.
MAX_SECONDS_WITHOUT_WAITING = 5
NICENESS = -15
# Real-time priorities. Stores wait for clients and relays, because late timers would change the measured times.
STORES, TIMERS = 1, 2


@contextlib.contextmanager
def precise_timers():
    """Gives this process, and those that it starts meanwhile, the best priority that it may have. Returns its name."""
    ctypes.CDLL(None).prctl(PR_SET_TIMERSLACK, 1, 0, 0, 0)
    niceness, limits = (
        os.getpriority(os.PRIO_PROCESS, 0),
        resource.getrlimit(resource.RLIMIT_RTTIME),
    )
    try:
        resource.setrlimit(
            resource.RLIMIT_RTTIME, (MAX_SECONDS_WITHOUT_WAITING * 1_000_000, limits[1])
        )
        os.sched_setscheduler(0, os.SCHED_RR, os.sched_param(TIMERS))
        priority = "real-time"
    except PermissionError:
        try:
            os.setpriority(os.PRIO_PROCESS, 0, NICENESS)
            priority = f"niceness {NICENESS}"
        except PermissionError:
            priority = "normal"
    try:
        yield priority
    finally:
        os.sched_setscheduler(0, os.SCHED_OTHER, os.sched_param(0))
        resource.setrlimit(resource.RLIMIT_RTTIME, limits)
        if os.getpriority(os.PRIO_PROCESS, 0) != niceness:
            os.setpriority(os.PRIO_PROCESS, 0, niceness)


def set_real_time(priority):
    """Changes the priority of this process if it has real-time priority."""
    if os.sched_getscheduler(0) == os.SCHED_RR:
        os.sched_setparam(0, os.sched_param(priority))
