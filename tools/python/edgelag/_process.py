"""Runs one command of the program: reads its messages and answers its requests for trials."""

import contextlib
import enum
import queue
import re
import subprocess
import threading
from collections.abc import Generator
from typing import IO

from ._program import environment, program
from ._progress import Progress
from ._workers import Workers

PROGRESS = re.compile(r"progress: (?P<text>(?P<percent>\d+)% of .*)")
# Seconds that the program gets to save its finished trials before it is killed.
TIME_TO_STOP = 10


class Event(enum.Enum):
    """What a thread has read from an output of the program."""

    MESSAGE = enum.auto()
    """A line of standard error."""
    PLAN = enum.auto()
    """What workers need to run any trial."""
    TRIALS = enum.auto()
    """A request for a round of trials."""
    END = enum.auto()
    """One of the two outputs is closed."""


Events = queue.SimpleQueue[tuple[Event, bytes]]


def call(arguments: list[str], workers: Workers | None, show_progress: bool) -> tuple[int, str]:
    """The exit code and the standard error of the program.

    Any exception, also KeyboardInterrupt, stops it.
    """
    events: Events = queue.SimpleQueue()
    pipe = subprocess.PIPE
    child = subprocess.Popen(
        [program(), *arguments], stdin=pipe, stdout=pipe, stderr=pipe, env=environment()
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
    """Waits until the program has saved its finished trials.

    It may have had the Ctrl-C of a terminal already.
    """
    child.terminate()

    # The end of its input wakes it if it waits for workers.
    if child.stdin:
        with contextlib.suppress(OSError):
            child.stdin.close()

    try:
        child.wait(TIME_TO_STOP)
    except subprocess.TimeoutExpired:
        child.kill()
        child.wait()


def _serve(events: Events, answers: IO[bytes], workers: Workers | None, progress: Progress) -> str:
    """Handles events until both outputs have ended, and returns the messages.

    It runs on the caller's thread, as notebooks and MPI need.
    """
    messages = []
    open_streams = 2
    current_round: Generator[bytes, None, None] | None = None
    try:
        while open_streams:
            if current_round is not None and events.empty():
                output = next(current_round, None)
                if output is None:
                    # An empty answer ends the round.
                    _answer(answers, b"")
                    current_round = None
                elif output:
                    _answer(answers, output)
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


def _answer(answers: IO[bytes], output: bytes) -> None:
    """Sends the output of a task to the program, after a line with its length."""
    # If the program has ended, its exit code and its message say why. Windows reports a broken pipe
    # as another error.
    with contextlib.suppress(OSError):
        answers.write(b"%d\n%b" % (len(output), output))
        answers.flush()


def _read_requests(stream: IO[bytes], events: Events) -> None:
    """Picks the requests for workers out of standard output. They begin with a record separator."""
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
