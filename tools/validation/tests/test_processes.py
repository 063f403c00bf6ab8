"""Tests that an interrupted run doesn't leak processes or files."""

import pathlib
import signal
import subprocess
import sys
import time
import unittest

VALIDATE = pathlib.Path(__file__).resolve().parent.parent / "validate.py"
TIMEOUT_SECONDS = 20


def descendants(pid):
    """Returns the PIDs of a process's children, recursively."""
    pids = []
    for children in pathlib.Path(f"/proc/{pid}/task").glob("*/children"):
        for child in map(int, children.read_text().split()):
            pids += [child, *descendants(child)]
    return pids


def is_running(pid):
    try:
        stat = pathlib.Path(f"/proc/{pid}/stat").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return False

    # The state field follows the parenthesized command name. Z means zombie.
    state = stat.rpartition(")")[2].split()[0]
    return state != "Z"


def log_directory(pids):
    """Finds the log directory by following each process's stdout."""
    for pid in pids:
        output = pathlib.Path(f"/proc/{pid}/fd/1").readlink()
        if output.suffix == ".log":
            return output.parent
    raise AssertionError("no process writes a log")


def wait_until(condition):
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition() and time.monotonic() < deadline:
        time.sleep(0.1)
    return condition()


class Interruption(unittest.TestCase):
    def test_cleans_up_after_signal(self):
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGKILL):
            with self.subTest(signal=number.name):
                run = subprocess.Popen(
                    [sys.executable, VALIDATE, "redis-replica"],
                    stdout=subprocess.DEVNULL,
                    stderr=subprocess.DEVNULL,
                    # A shell's background jobs ignore SIGINT, and their children inherit that.
                    preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL),
                )
                self.addCleanup(run.kill)
                # Wait for the cleanup process, two stores, and a relay.
                self.assertTrue(wait_until(lambda: len(descendants(run.pid)) >= 4))
                pids = descendants(run.pid)
                directory = log_directory(pids)
                self.assertTrue(directory.exists())

                run.send_signal(number)
                run.wait(TIMEOUT_SECONDS)
                self.assertTrue(wait_until(lambda: not any(map(is_running, pids))))
                self.assertTrue(wait_until(lambda: not directory.exists()))
