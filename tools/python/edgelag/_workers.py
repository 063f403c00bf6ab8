"""Distributes trials across an executor. See src/cli/run/executor.rs for the protocol."""

import contextlib
import subprocess
import time
import uuid
from collections.abc import Callable, Generator
from dataclasses import dataclass, field
from typing import Any, Protocol

from ._errors import Error, InputError, exit_error
from ._program import environment, find_binary

# Treat a task's failure as permanent after this many attempts.
MAX_ATTEMPTS = 5


class Executor(Protocol):
    """An object with a `submit` method like that of `concurrent.futures.Executor`.

    The returned futures must implement `done`, `result`, and `cancel`.
    """

    def submit(self, function: Callable[..., Any], /, *args: Any) -> Any: ...


def run_task(
    plan: bytes, trials: list[str], options: list[str], _nonce: str
) -> tuple[int, bytes, str]:
    """Runs trials on a worker and returns the exit code, stdout, and stderr.

    `_nonce` prevents Dask from reusing an earlier attempt's cached result on a retry.
    """
    task = " ".join(trials).encode() + b"\n" + plan
    command = [find_binary(), "worker", "--color=never", *options]
    result = subprocess.run(command, input=task, capture_output=True, env=environment())
    return result.returncode, result.stdout, result.stderr.decode(errors="replace")


@dataclass
class Task:
    """A batch of trials for one worker, with a future for each pending attempt."""

    trials: list[str]
    futures: list[Any] = field(default_factory=list)
    attempts: int = 0


@dataclass
class Workers:
    """A scheduler that splits each round of trials into tasks and retries failed tasks."""

    executor: Executor
    tasks: int
    timeout: float | None
    options: list[str]
    plan: bytes = b""

    def run(self, trials: list[str]) -> Generator[bytes, None, None]:
        """Yields each task's output as it completes, and b"" between polls."""
        # Adjacent trials have similar run times, so assign them round-robin to balance the load.
        count = min(self.tasks, len(trials))
        pending = [Task(trials[first::count]) for first in range(count)]

        try:
            self._submit(pending)
            last_response = time.monotonic()
            while pending:
                for task in list(pending):
                    output = self._poll(task)
                    if output is not None:
                        pending.remove(task)
                        _cancel(task)
                        yield output
                        last_response = time.monotonic()

                idle_time = time.monotonic() - last_response
                if pending and self.timeout is not None and idle_time > self.timeout:
                    self._submit_after_timeout(pending)
                    last_response = time.monotonic()

                yield b""
                # Poll, because not all futures support callbacks. Back off while idle, since each
                # poll may query a scheduler.
                time.sleep(min(0.005 + idle_time / 10, 1))
        finally:
            for task in pending:
                _cancel(task)

    def _submit_after_timeout(self, tasks: list[Task]) -> None:
        if any(task.attempts >= MAX_ATTEMPTS for task in tasks):
            raise Error(
                f"no worker has answered within {self.timeout:g} s, after {MAX_ATTEMPTS} attempts"
            )
        self._submit(tasks)

    def _submit(self, tasks: list[Task]) -> None:
        # submitit combines a batch into a single job array.
        batch = getattr(self.executor, "batch", contextlib.nullcontext)
        try:
            with batch():
                for task in tasks:
                    task.attempts += 1
                    arguments = (self.plan, task.trials, self.options, uuid.uuid4().hex)
                    task.futures.append(self.executor.submit(run_task, *arguments))
        except Exception as error:
            raise Error(f"the executor takes no more tasks: {error}") from error

    def _poll(self, task: Task) -> bytes | None:
        """Returns the first successful attempt's output, or None if the task is still pending.

        Retries a failed task, but raises on invalid input or once all attempts have failed.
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
            failure = exit_error(exit_code, message)
            if isinstance(failure, InputError):
                raise failure

        if failure is None:
            return None
        if task.attempts < MAX_ATTEMPTS:
            self._submit([task])
        elif not task.futures:
            message = f"a task has failed {MAX_ATTEMPTS} times, at last with: {failure!r}"
            raise Error(message) from failure
        return None


def _cancel(task: Task) -> None:
    for future in task.futures:
        # Don't let a broken executor mask the original error.
        with contextlib.suppress(Exception):
            future.cancel()
