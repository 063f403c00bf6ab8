"""Runs trials on an executor. src/cli/run/executor.rs describes the protocol."""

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
    """Anything that submits calls like `concurrent.futures.Executor`.

    Its futures need `done`, `result` and `cancel`.
    """

    def submit(self, function: Callable[..., Any], /, *args: Any) -> Any: ...


def run_task(
    plan: bytes, trials: list[str], options: list[str], _unique: str
) -> tuple[int, bytes, str]:
    """Runs on a worker.

    The last argument keeps Dask from answering a new attempt with the result of an old one.
    """
    task = " ".join(trials).encode() + b"\n" + plan
    command = [program(), "worker", "--color=never", *options]
    ran = subprocess.run(command, input=task, capture_output=True, env=environment())
    return ran.returncode, ran.stdout, ran.stderr.decode(errors="replace")


@dataclass
class Task:
    """Trials that one worker runs, and the attempts that have not answered yet."""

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
        # Neighboring trials take about the same time, so each task gets a part of all.
        count = min(self.tasks, len(trials))
        waiting = [Task(trials[first::count]) for first in range(count)]

        try:
            self._submit(waiting)
            last_answer = time.monotonic()
            while waiting:
                for task in list(waiting):
                    output = self._output(task)
                    if output is not None:
                        waiting.remove(task)
                        _cancel(task)
                        yield output
                        last_answer = time.monotonic()

                silence = time.monotonic() - last_answer
                if waiting and self.timeout is not None and silence > self.timeout:
                    self._submit_after_timeout(waiting)
                    last_answer = time.monotonic()

                yield b""
                # Not all futures have callbacks, so this polls. It polls less in a long wait,
                # because each poll may go to a scheduler.
                time.sleep(min(0.005 + silence / 10, 1))
        finally:
            for task in waiting:
                _cancel(task)

    def _submit_after_timeout(self, tasks: list[Task]) -> None:
        if any(task.attempts >= ATTEMPTS for task in tasks):
            raise Error(
                f"no worker has answered within {self.timeout:g} s, after {ATTEMPTS} attempts"
            )
        self._submit(tasks)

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
        """The output of the first attempt that has succeeded; None if there is none yet.

        After a failed attempt, it submits the task again.
        """
        failure: BaseException | None = None
        finished = [future for future in task.futures if future.done()]
        for future in finished:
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

        if failure is None:
            return None
        if task.attempts < ATTEMPTS:
            self._submit([task])
        elif not task.futures:
            message = f"a task has failed {ATTEMPTS} times, at last with: {failure!r}"
            raise Error(message) from failure
        return None


def _cancel(task: Task) -> None:
    for future in task.futures:
        # The executor may be broken already; that must not hide the first error.
        with contextlib.suppress(Exception):
            future.cancel()
