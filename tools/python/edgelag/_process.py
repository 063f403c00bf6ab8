"""Runs one command of the program: reads its messages and answers its requests for trials."""

import contextlib
import queue
import re
import subprocess
import threading
from collections.abc import Generator
from typing import IO

from ._program import environment, program
from ._progress import Progress
from ._workers import Workers

PROGRESS = re.compile(r"progress: ((\d+) % of .*)")
# What a thread has read: its kind ("message", "plan", "trials" or "end") and its content.
Events = queue.SimpleQueue[tuple[str, bytes]]


def call(arguments: list[str], workers: Workers | None, show_progress: bool) -> tuple[int, str]:
    """The exit code and the standard error of the program. Any exception, also KeyboardInterrupt, stops it."""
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
    """Waits until the program has saved its finished trials. It may have had the Ctrl-C of a terminal already."""
    child.terminate()

    # The end of its input wakes it if it waits for workers.
    if child.stdin:
        with contextlib.suppress(OSError):
            child.stdin.close()

    try:
        child.wait(10)
    except subprocess.TimeoutExpired:
        child.kill()
        child.wait()


def _serve(events: Events, answers: IO[bytes], workers: Workers | None, progress: Progress) -> str:
    """Handles events until both outputs have ended. It runs on the caller's thread, as notebooks and MPI need."""
    messages, open_streams = [], 2
    outputs: Generator[bytes, None, None] | None = None
    try:
        while open_streams:
            if outputs is not None and events.empty():
                output = next(outputs, None)
                if output is None:
                    outputs = None
                if output != b"":
                    _answer(answers, output or b"")
                continue
            kind, content = events.get()
            if kind == "end":
                open_streams -= 1
            elif kind == "message":
                line = content.decode(errors="replace")
                if match := PROGRESS.match(line):
                    progress.show(int(match[2]), match[1])
                else:
                    messages.append(line)
            elif workers is not None and kind == "plan":
                workers.plan = content
            elif workers is not None:
                outputs = workers.run(content.decode().split())
    finally:
        if outputs is not None:
            outputs.close()
    return "".join(messages)


def _answer(answers: IO[bytes], output: bytes) -> None:
    # If the program has ended, its exit code and its message say why. Windows reports a broken pipe as another error.
    with contextlib.suppress(OSError):
        answers.write(b"%d\n%b" % (len(output), output))
        answers.flush()


def _read_requests(stream: IO[bytes], events: Events) -> None:
    with stream:
        for line in stream:
            kind, _, rest = line.partition(b" ")
            if kind == b"\x1eplan":
                events.put(("plan", stream.read(int(rest))))
            elif kind == b"\x1etrials":
                events.put(("trials", rest))
    events.put(("end", b""))


def _read_messages(stream: IO[bytes], events: Events) -> None:
    with stream:
        for line in stream:
            events.put(("message", line))
    events.put(("end", b""))
