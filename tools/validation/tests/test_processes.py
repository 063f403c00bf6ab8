"""An interrupted run leaves no processes and no files."""

import pathlib
import signal
import subprocess
import sys
import time
import unittest

VALIDATE = pathlib.Path(__file__).resolve().parent.parent / "validate.py"
SECONDS_TO_END = 20


def descendants(pid):
    """The processes that a process has started, and those that these have started."""
    found = []
    for children in pathlib.Path(f"/proc/{pid}/task").glob("*/children"):
        for child in map(int, children.read_text().split()):
            found += [child, *descendants(child)]
    return found


def is_running(pid):
    try:
        stat = pathlib.Path(f"/proc/{pid}/stat").read_text()
    except (FileNotFoundError, ProcessLookupError):
        return False

    # The state follows the name, which is in parentheses. Z is a process that has ended.
    state = stat.rpartition(")")[2].split()[0]
    return state != "Z"


def folder_of(pids):
    """The folder that the processes write their output to."""
    for pid in pids:
        output = pathlib.Path(f"/proc/{pid}/fd/1").readlink()
        if output.suffix == ".log":
            return output.parent
    raise AssertionError("no process writes a log")


def wait_until(condition):
    deadline = time.monotonic() + SECONDS_TO_END
    while not condition() and time.monotonic() < deadline:
        time.sleep(0.1)
    return condition()


class Interruption(unittest.TestCase):
    def test_nothing_is_left(self):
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
                # A process that removes the folder, two stores and a relay.
                self.assertTrue(wait_until(lambda: len(descendants(run.pid)) >= 4))
                started = descendants(run.pid)
                folder = folder_of(started)
                self.assertTrue(folder.exists())

                run.send_signal(number)
                run.wait(SECONDS_TO_END)
                self.assertTrue(wait_until(lambda: not any(map(is_running, started))))
                self.assertTrue(wait_until(lambda: not folder.exists()))
