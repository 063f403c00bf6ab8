#!/usr/bin/env python3
"""Tests graceful shutdown by signaling `edgelag run` at random times.

Runs are launched directly, under `timeout`, from Python, and from npm. An interrupted run must save
all finished trials, report the signal in its exit code, and leak no processes or temporary files.

Half the runs are effectively endless, so ignoring the signal fails the test. The rest are short, so
signals also land while results are being computed and written. Resuming a short run must produce
output byte-identical to an uninterrupted run.

Requires Linux, Node.js, and `timeout`.
"""

import argparse
import collections
import contextlib
import os
import random
import signal
import subprocess
import sys
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

TOOLS = Path(__file__).resolve().parent
LAUNCHERS = ["direct", "timeout", "python", "npm"]
SIGNALS = [signal.SIGINT, signal.SIGTERM, signal.SIGHUP]

SCENARIO = """\
duration = "200s"
trials = {trials}

[namespace.kv]
keys.count = 1
replicas = ["FRA"]
replication.single = {{}}
cache.edge.ttl = "1s"

[client.users]
at = "SIN"
namespace = "kv"
arrivals.poisson = "20/s"
mix = {{ read = 0.8, write = 0.2 }}
"""
SHORT_TRIALS = 20
ENDLESS_TRIALS = 20_000

ARGUMENTS = ["run", "scenario.toml", "--out", "out", "--threads", "2"]
# Python can swallow a KeyboardInterrupt during imports, so the script prints a line once ready.
# The signal delay starts then.
PYTHON = "import edgelag; print(flush=True); edgelag.run('scenario.toml', out='out', threads=2)"

JOURNAL = "trials.edgelag"
# Each journal entry starts with a header, which stores the payload length at offset 8.
ENTRY_HEADER_BYTES = 32
# A process still running after this long has leaked. Shutdown takes 0.1 s on an idle machine.
SHUTDOWN_TIMEOUT_SECONDS = 15


class Violation(Exception):
    """A run violated a shutdown or resume guarantee."""


@dataclass
class Interruption:
    launcher: str
    signal: signal.Signals
    # Whether to signal the process group, like a terminal, or a single process, like `kill`.
    # `timeout` always does both.
    to_group: bool
    # Seconds from launch to the signal.
    delay: float
    is_endless: bool


class Run:
    """An `edgelag run` invocation with its own working directory."""

    def __init__(self, binary: Path, parent: str, trials: int):
        self.binary = binary
        self.directory = Path(tempfile.mkdtemp(dir=parent))
        self.out = self.directory / "out"
        (self.directory / "scenario.toml").write_text(SCENARIO.format(trials=trials))

    def start(self, launcher: str, timeout: tuple[str, ...] = ("1h",)) -> subprocess.Popen:
        """Starts the run in a new process group. `timeout` holds the arguments for timeout(1)."""
        command = {
            "direct": [self.binary, *ARGUMENTS],
            "timeout": ["timeout", "--preserve-status", *timeout, self.binary, *ARGUMENTS],
            "python": [sys.executable, "-B", "-c", PYTHON],
            "npm": ["node", TOOLS / "npm/bin/edgelag.js", *ARGUMENTS],
        }[launcher]
        environment = {
            **os.environ,
            "EDGELAG_PROGRAM": str(self.binary),
            "EDGELAG_BINARY": str(self.binary),
            "PYTHONPATH": str(TOOLS / "python"),
            # Tags every descendant, even one that is reparented or changes process group.
            "INTERRUPTED_RUN": str(self.directory),
        }

        with open(self.directory / "messages", "w") as messages:
            process = subprocess.Popen(
                command,
                cwd=self.directory,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE if launcher == "python" else subprocess.DEVNULL,
                stderr=messages,
                start_new_session=True,
            )
        if process.stdout:
            with process.stdout:
                process.stdout.readline()
        return process

    def complete(self, launcher: str) -> float:
        """Runs to completion and returns the elapsed seconds."""
        process = self.start(launcher)
        start_time = time.monotonic()
        if process.wait() != 0:
            raise Violation(f"an undisturbed run ends with {process.returncode}")
        return time.monotonic() - start_time

    def messages(self) -> str:
        return (self.directory / "messages").read_text()

    def files(self) -> dict[str, bytes]:
        return {path.name: path.read_bytes() for path in self.out.glob("*")}

    def saved_trials(self) -> list[bytes]:
        """Returns the journal's trial entries, ignoring a truncated final entry.

        See src/cli/run/journal/entries.rs for the format.
        """
        try:
            journal = (self.out / JOURNAL).read_bytes()
        except FileNotFoundError:
            return []

        entries = []
        start = 0
        while start + ENTRY_HEADER_BYTES <= len(journal):
            end = (
                start
                + ENTRY_HEADER_BYTES
                + int.from_bytes(journal[start + 8 : start + 16], "little")
            )
            if end <= len(journal):
                entries.append(journal[start:end])
            start = end
        return entries[1:]

    def processes(self) -> list[int]:
        """Returns the PIDs of this run's live processes, including descendants."""
        marker = f"INTERRUPTED_RUN={self.directory}".encode()
        pids = []
        for path in Path("/proc").glob("[0-9]*"):
            # The process may have exited or may belong to another user.
            with contextlib.suppress(OSError):
                if marker in (path / "environ").read_bytes().split(b"\0"):
                    pids.append(int(path.name))
        return pids

    def wait_for_processes(self) -> None:
        deadline = time.monotonic() + SHUTDOWN_TIMEOUT_SECONDS
        while self.processes():
            if time.monotonic() > deadline:
                raise Violation("a process keeps running")
            time.sleep(0.02)

    def kill(self) -> None:
        for pid in self.processes():
            with contextlib.suppress(ProcessLookupError):
                os.kill(pid, signal.SIGKILL)


def check(run: Run, interruption: Interruption, expected: dict[str, bytes]) -> str:
    """Interrupts the run, verifies its shutdown, and returns the phase when the signal arrived.

    `expected` holds the output files from an uninterrupted short run.
    """
    timeout = (f"--signal={interruption.signal.name}", f"{interruption.delay:.4f}")
    process = run.start(interruption.launcher, timeout)
    time.sleep(interruption.delay)
    finished = run.saved_trials()
    if interruption.launcher != "timeout":
        send = os.killpg if interruption.to_group else os.kill
        send(process.pid, interruption.signal)

    run.wait_for_processes()
    code = process.wait()
    files = run.files()
    is_complete = files == expected

    # Accept exit code 128 + N or death by signal N. Shells report both the same launcher.
    reports_signal = code in (128 + interruption.signal, -interruption.signal)
    if not reports_signal and not (code == 0 and is_complete):
        raise Violation(f"the exit code is {code}")
    if is_complete:
        return "after the end"

    files.pop(JOURNAL, None)
    if files and files != expected:
        raise Violation(f"temporary files or incomplete results are left: {sorted(files)}")

    saved = run.saved_trials()
    if saved[: len(finished)] != finished:
        raise Violation(f"{len(finished)} trials had finished, but {len(saved)} are saved")
    # The Python module raises an exception instead of printing this message.
    has_message = f"interrupted: {len(saved)} of" in run.messages()
    if saved and not has_message and interruption.launcher != "python":
        raise Violation(f"no message says that {len(saved)} trials are saved")

    if not saved:
        return "before the first trial"
    if interruption.is_endless:
        return "during the trials"
    check_resumption(run, len(saved), expected)
    return "after the trials" if len(saved) == SHORT_TRIALS else "during the trials"


def check_resumption(run: Run, saved: int, expected: dict[str, bytes]) -> None:
    run.complete("direct")
    if f"resuming: {saved} of" not in run.messages():
        raise Violation(f"the next run does not use the {saved} saved trials")
    if run.files() != expected:
        raise Violation("the resumed run gives other results")


def check_launcher(launcher: str, count: int, binary: Path, rng: random.Random) -> int:
    """Interrupts `count` runs, prints outcome counts, and returns the number of violations."""
    with tempfile.TemporaryDirectory(prefix="edgelag-interruptions-") as parent:
        baseline = Run(binary, parent, SHORT_TRIALS)
        duration = baseline.complete(launcher)
        expected = baseline.files()

        outcomes = collections.Counter()
        for number in range(count):
            interruption = Interruption(
                launcher=launcher,
                signal=rng.choice(SIGNALS),
                to_group=rng.random() < 0.5,
                # Avoid 0, which disables `timeout`.
                delay=0.001 + rng.random() * duration,
                is_endless=number % 2 == 0,
            )
            run = Run(binary, parent, ENDLESS_TRIALS if interruption.is_endless else SHORT_TRIALS)
            try:
                outcomes[check(run, interruption, expected)] += 1
            except Violation as violation:
                outcomes["violations"] += 1
                print(f"error: {violation}\n  {interruption}\n{run.messages()}", flush=True)
            finally:
                run.kill()

    counts = [f"{times} {outcome}" for outcome, times in sorted(outcomes.items())]
    print(f"{launcher}: {', '.join(counts)}", flush=True)
    return outcomes["violations"]


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "--count", type=int, default=6, help="interruptions for each way to start edgelag"
    )
    parser.add_argument(
        "--edgelag", type=Path, default=TOOLS.parent / "target/debug/edgelag", help="the program"
    )
    parser.add_argument("--seed", type=int, default=1, help="selects the signals and their times")
    options = parser.parse_args()

    # Background jobs and `nohup` ignore these signals, and children would inherit that. Install a
    # handler instead, which exec resets to the default action.
    for signum in (signal.SIGINT, signal.SIGHUP):
        signal.signal(signum, signal.default_int_handler)

    rng = random.Random(options.seed)
    violations = 0
    for launcher in LAUNCHERS:
        violations += check_launcher(launcher, options.count, options.edgelag.resolve(), rng)
    return 1 if violations else 0


if __name__ == "__main__":
    sys.exit(main())
