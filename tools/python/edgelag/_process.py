"""Manages the edgelag subprocess, collecting its diagnostics and serving its trial requests."""

import contextlib
import enum
import queue
import re
import subprocess
import threading
from collections.abc import Generator
from typing import IO

from ._program import environment, find_binary
from ._progress import Progress
from ._workers import Workers

PROGRESS = re.compile(r"progress: (?P<text>(?P<percent>\d+)% of .*)")
# How long the child gets to save finished trials before it is killed.
GRACE_PERIOD_SECONDS = 10


class Event(enum.Enum):
    """An event from the threads that read the child's stdout and stderr."""

    MESSAGE = enum.auto()
    """A line from stderr."""
    PLAN = enum.auto()
    """The serialized plan, which workers need to run trials."""
    TRIALS = enum.auto()
    """A request for a round of trials."""
    END = enum.auto()
    """EOF on stdout or stderr."""


Events = queue.SimpleQueue[tuple[Event, bytes]]


def call(arguments: list[str], workers: Workers | None, show_progress: bool) -> tuple[int, str]:
    """Runs the binary and returns its exit code and stderr, excluding progress lines.

    Terminates the child on any exception, including KeyboardInterrupt.
    """
    events: Events = queue.SimpleQueue()
    pipe = subprocess.PIPE
    child = subprocess.Popen(
        [find_binary(), *arguments], stdin=pipe, stdout=pipe, stderr=pipe, env=environment()
    )
    try:
        assert child.stdin and child.stdout and child.stderr
        for reader, stream in [(_read_requests, child.stdout), (_read_messages, child.stderr)]:
            threading.Thread(target=reader, args=(stream, events), daemon=True).start()

        if workers is None:
            child.stdin.close()
        with contextlib.closing(Progress(show_progress)) as progress:
            messages = _serve(events, child.stdin, workers, progress)
        return child.wait(), messages
    finally:
        _stop(child)


def _stop(child: subprocess.Popen[bytes]) -> None:
    """Terminates the child, allowing it a grace period to save finished trials.

    The child may have already received a Ctrl-C from the terminal.
    """
    child.terminate()

    # Closing stdin unblocks a child that is waiting for worker responses.
    if child.stdin:
        with contextlib.suppress(OSError):
            child.stdin.close()

    try:
        child.wait(GRACE_PERIOD_SECONDS)
    except subprocess.TimeoutExpired:
        child.kill()
        child.wait()


def _serve(
    events: Events, child_stdin: IO[bytes], workers: Workers | None, progress: Progress
) -> str:
    """Handles events until stdout and stderr both close, then returns the diagnostics.

    The loop runs on the calling thread because notebooks and MPI require it.
    """
    messages = []
    open_streams = 2
    current_round: Generator[bytes, None, None] | None = None
    try:
        while open_streams:
            if current_round is not None and events.empty():
                output = next(current_round, None)
                if output is None:
                    # An empty response marks the end of the round.
                    _respond(child_stdin, b"")
                    current_round = None
                elif output:
                    _respond(child_stdin, output)
                continue

            event, content = events.get()
            if event is Event.END:
                open_streams -= 1
            elif event is Event.MESSAGE:
                line = content.decode(errors="replace")
                if match := PROGRESS.match(line):
                    progress.show(int(match["percent"]), match["text"])
                else:
                    messages.append(line)
            elif event is Event.PLAN and workers is not None:
                workers.plan = content
            elif event is Event.TRIALS and workers is not None:
                current_round = workers.run(content.decode().split())
    finally:
        if current_round is not None:
            current_round.close()
    return "".join(messages)


def _respond(child_stdin: IO[bytes], output: bytes) -> None:
    """Sends task output to the child as a length-prefixed frame."""
    # Ignore a broken pipe, since the child's exit code and stderr explain the failure. Windows
    # raises a different OSError than BrokenPipeError.
    with contextlib.suppress(OSError):
        child_stdin.write(b"%d\n%b" % (len(output), output))
        child_stdin.flush()


def _read_requests(stream: IO[bytes], events: Events) -> None:
    """Queues worker requests from stdout. Each starts with an ASCII record separator (0x1E)."""
    with stream:
        for line in stream:
            kind, _, rest = line.partition(b" ")
            if kind == b"\x1eplan":
                events.put((Event.PLAN, stream.read(int(rest))))
            elif kind == b"\x1etrials":
                events.put((Event.TRIALS, rest))
    events.put((Event.END, b""))


def _read_messages(stream: IO[bytes], events: Events) -> None:
    with stream:
        for line in stream:
            events.put((Event.MESSAGE, line))
    events.put((Event.END, b""))
