"""Runs trials on an executor. src/command/run/executor.rs describes the protocol."""

import contextlib
import subprocess
import time
import uuid
from collections.abc import Callable, Generator
from dataclasses import dataclass, field
from typing import Any, Protocol

from ._errors import Error, InputError, error_of
from ._program import environment, program

# A task that fails this often will fail again.
ATTEMPTS = 5


class Executor(Protocol):
    """Anything that submits calls like `concurrent.futures.Executor`. Its futures need `done`, `result` and `cancel`."""

    def submit(self, function: Callable[..., Any], /, *args: Any) -> Any: ...


def run_task(
    plan: bytes, trials: list[str], options: list[str], _unique: str
) -> tuple[int, bytes, str]:
    """Runs on a worker. The last argument keeps Dask from answering a new attempt with the result of an old one."""
    task = " ".join(trials).encode() + b"\n" + plan
    command = [program(), "worker", "--color=never", *options]
    ran = subprocess.run(command, input=task, capture_output=True, env=environment())
    return ran.returncode, ran.stdout, ran.stderr.decode(errors="replace")


@dataclass
class Task:
    trials: list[str]
    futures: list[Any] = field(default_factory=list)
    attempts: int = 0


@dataclass
class Workers:
    """Divides rounds of trials into tasks, and submits a task again if its worker fails."""

    executor: Executor
    tasks: int
    timeout: float | None
    options: list[str]
    plan: bytes = b""

    def run(self, trials: list[str]) -> Generator[bytes, None, None]:
        """Yields the output of each task when it arrives, and b"" while it waits."""
        # Neighbouring trials take about the same time, so each task gets a part of all.
        waiting = [
            Task(trials[first :: self.tasks]) for first in range(min(self.tasks, len(trials)))
        ]
        try:
            self._submit(waiting)
            last_answer = time.monotonic()
            while waiting:
                for task in list(waiting):
                    if (output := self._output(task)) is not None:
                        waiting.remove(task)
                        _cancel(task)
                        yield output
                        last_answer = time.monotonic()
                silence = time.monotonic() - last_answer
                if self.timeout is not None and silence > self.timeout and waiting:
                    if any(task.attempts >= ATTEMPTS for task in waiting):
                        raise Error(
                            f"no worker has answered within {self.timeout:g} s, after {ATTEMPTS} attempts"
                        )
                    self._submit(waiting)
                    last_answer = time.monotonic()
                yield b""
                # Not all futures have callbacks. Long waits need few questions, which may go to a scheduler.
                time.sleep(min(0.005 + silence / 10, 1))
        finally:
            for task in waiting:
                _cancel(task)

    def _submit(self, tasks: list[Task]) -> None:
        # submitit makes one job array of the tasks of a batch.
        batch = getattr(self.executor, "batch", contextlib.nullcontext)
        try:
            with batch():
                for task in tasks:
                    task.attempts += 1
                    arguments = (self.plan, task.trials, self.options, uuid.uuid4().hex)
                    task.futures.append(self.executor.submit(run_task, *arguments))
        except Exception as error:
            raise Error(f"the executor takes no more tasks: {error}") from error

    def _output(self, task: Task) -> bytes | None:
        """The output of the first attempt that has succeeded; None if there is none yet."""
        failure: BaseException | None = None
        for future in [future for future in task.futures if future.done()]:
            task.futures.remove(future)
            try:
                exit_code, output, message = future.result()
            except Exception as error:
                failure = error
                continue
            if exit_code == 0:
                return bytes(output)
            failure = error_of(exit_code, message)
            if isinstance(failure, InputError):
                raise failure
        if failure is not None:
            if task.attempts < ATTEMPTS:
                self._submit([task])
            elif not task.futures:
                raise Error(
                    f"a task has failed {ATTEMPTS} times, at last with: {failure!r}"
                ) from failure
        return None


def _cancel(task: Task) -> None:
    for future in task.futures:
        # The executor may be broken already; that must not hide the first error.
        with contextlib.suppress(Exception):
            future.cancel()
