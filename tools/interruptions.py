#!/usr/bin/env python3
"""Interrupts `edgelag run` at random moments: directly, under `timeout`, from Python, from npm.

After each interruption, no process and no temporary file may be left, the exit code must name the
signal, and all finished trials must be saved. Every second run is endless, so it has to obey the
signal. The others are short, so that signals also arrive while results are computed and written;
they are resumed, and must give the bytes of an undisturbed run.

It needs Linux, Node.js and `timeout`.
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
WAYS = ["direct", "timeout", "python", "npm"]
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
# Python can swallow a KeyboardInterrupt while it imports modules, so the moments count from the
# line that it prints.
PYTHON = "import edgelag; print(flush=True); edgelag.run('scenario.toml', out='out', threads=2)"

JOURNAL = "trials.edgelag"
# The bytes before the content of an entry. Its length is at the offset 8.
ENTRY_HEAD = 32
# Seconds after which a process counts as left behind. Stopping takes a tenth of a second on an idle
# machine.
PATIENCE = 15


class Violation(Exception):
    """An interruption has broken a promise."""


@dataclass
class Interruption:
    way: str
    signal: signal.Signals
    # A terminal signals the whole process group, `kill` only one process. `timeout` always does
    # both.
    to_group: bool
    # Seconds after the start.
    moment: float
    is_endless: bool


class Run:
    """One scenario in a folder of its own."""

    def __init__(self, program: Path, parent: str, trials: int):
        self.program = program
        self.folder = Path(tempfile.mkdtemp(dir=parent))
        self.out = self.folder / "out"
        (self.folder / "scenario.toml").write_text(SCENARIO.format(trials=trials))

    def start(self, way: str, timeout: tuple[str, ...] = ("1h",)) -> subprocess.Popen:
        """Starts it in a process group of its own. `timeout` has the arguments of that command."""
        command = {
            "direct": [self.program, *ARGUMENTS],
            "timeout": ["timeout", "--preserve-status", *timeout, self.program, *ARGUMENTS],
            "python": [sys.executable, "-B", "-c", PYTHON],
            "npm": ["node", TOOLS / "npm/bin/edgelag.js", *ARGUMENTS],
        }[way]
        environment = {
            **os.environ,
            "EDGELAG_PROGRAM": str(self.program),
            "EDGELAG_BINARY": str(self.program),
            "PYTHONPATH": str(TOOLS / "python"),
            # All descendants inherit it, whatever their group or parent.
            "INTERRUPTED_RUN": str(self.folder),
        }

        with open(self.folder / "messages", "w") as messages:
            process = subprocess.Popen(
                command,
                cwd=self.folder,
                env=environment,
                stdin=subprocess.DEVNULL,
                stdout=subprocess.PIPE if way == "python" else subprocess.DEVNULL,
                stderr=messages,
                start_new_session=True,
            )
        if process.stdout:
            with process.stdout:
                process.stdout.readline()
        return process

    def complete(self, way: str) -> float:
        """Runs it to the end, and returns the seconds that this took."""
        process = self.start(way)
        begun = time.monotonic()
        if process.wait() != 0:
            raise Violation(f"an undisturbed run ends with {process.returncode}")
        return time.monotonic() - begun

    def messages(self) -> str:
        return (self.folder / "messages").read_text()

    def files(self) -> dict[str, bytes]:
        return {path.name: path.read_bytes() for path in self.out.glob("*")}

    def saved_trials(self) -> list[bytes]:
        """The complete entries of the journal after its header.

        src/cli/run/journal/entries.rs has the format.
        """
        try:
            journal = (self.out / JOURNAL).read_bytes()
        except FileNotFoundError:
            return []

        entries = []
        start = 0
        while start + ENTRY_HEAD <= len(journal):
            end = start + ENTRY_HEAD + int.from_bytes(journal[start + 8 : start + 16], "little")
            if end <= len(journal):
                entries.append(journal[start:end])
            start = end
        return entries[1:]

    def processes(self) -> list[int]:
        """The running processes that descend from it."""
        mark = f"INTERRUPTED_RUN={self.folder}".encode()
        found = []
        for path in Path("/proc").glob("[0-9]*"):
            # It may have ended, or belong to another user.
            with contextlib.suppress(OSError):
                if mark in (path / "environ").read_bytes().split(b"\0"):
                    found.append(int(path.name))
        return found

    def wait_for_processes(self) -> None:
        deadline = time.monotonic() + PATIENCE
        while self.processes():
            if time.monotonic() > deadline:
                raise Violation("a process keeps running")
            time.sleep(0.02)

    def kill(self) -> None:
        for process in self.processes():
            with contextlib.suppress(ProcessLookupError):
                os.kill(process, signal.SIGKILL)


def check(run: Run, interruption: Interruption, expected: dict[str, bytes]) -> str:
    """Interrupts the run, and returns the phase that the signal has hit.

    `expected` are the results of a short run.
    """
    timeout = (f"--signal={interruption.signal.name}", f"{interruption.moment:.4f}")
    process = run.start(interruption.way, timeout)
    time.sleep(interruption.moment)
    finished = run.saved_trials()
    if interruption.way != "timeout":
        send = os.killpg if interruption.to_group else os.kill
        send(process.pid, interruption.signal)

    run.wait_for_processes()
    code = process.wait()
    files = run.files()
    is_complete = files == expected

    # A shell shows 128 plus the signal both for this exit code and for a process that the signal
    # has ended.
    names_signal = code in (128 + interruption.signal, -interruption.signal)
    if not names_signal and not (code == 0 and is_complete):
        raise Violation(f"the exit code is {code}")
    if is_complete:
        return "after the end"

    files.pop(JOURNAL, None)
    if files and files != expected:
        raise Violation(f"temporary files or incomplete results are left: {sorted(files)}")

    saved = run.saved_trials()
    if saved[: len(finished)] != finished:
        raise Violation(f"{len(finished)} trials had finished, but {len(saved)} are saved")
    # The Python module raises an exception instead.
    has_message = f"interrupted: {len(saved)} of" in run.messages()
    if saved and not has_message and interruption.way != "python":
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


def check_way(way: str, count: int, program: Path, chance: random.Random) -> int:
    """Interrupts `count` runs, prints what happened, and returns the number of violations."""
    with tempfile.TemporaryDirectory(prefix="edgelag-interruptions-") as parent:
        undisturbed = Run(program, parent, SHORT_TRIALS)
        duration = undisturbed.complete(way)
        expected = undisturbed.files()

        outcomes = collections.Counter()
        for number in range(count):
            interruption = Interruption(
                way=way,
                signal=chance.choice(SIGNALS),
                to_group=chance.random() < 0.5,
                # For `timeout`, 0 means never.
                moment=0.001 + chance.random() * duration,
                is_endless=number % 2 == 0,
            )
            run = Run(program, parent, ENDLESS_TRIALS if interruption.is_endless else SHORT_TRIALS)
            try:
                outcomes[check(run, interruption, expected)] += 1
            except Violation as violation:
                outcomes["violations"] += 1
                print(f"error: {violation}\n  {interruption}\n{run.messages()}", flush=True)
            finally:
                run.kill()

    counts = [f"{times} {outcome}" for outcome, times in sorted(outcomes.items())]
    print(f"{way}: {', '.join(counts)}", flush=True)
    return outcomes["violations"]


def main() -> int:
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument(
        "count", type=int, metavar="N", help="interruptions for each way to start edgelag"
    )
    parser.add_argument(
        "--edgelag", type=Path, default=TOOLS.parent / "target/debug/edgelag", help="the program"
    )
    options = parser.parse_args()

    # Children would inherit signals that a background job or `nohup` ignores. A handler is not
    # inherited.
    for number in (signal.SIGINT, signal.SIGHUP):
        signal.signal(number, signal.default_int_handler)

    chance = random.Random()
    violations = 0
    for way in WAYS:
        violations += check_way(way, options.count, options.edgelag.resolve(), chance)
    return 1 if violations else 0


if __name__ == "__main__":
    sys.exit(main())
