"""Adapts Ray to the executor interface, which it doesn't provide natively."""

import importlib
from collections.abc import Callable
from typing import Any


class RayExecutor:
    """An executor that submits tasks to the cluster connected by `ray.init`.

    Accepts Ray task options, such as `num_cpus=4`.
    """

    def __init__(self, **options: Any) -> None:
        self._call = importlib.import_module("ray").remote(_call).options(**options)

    def submit(self, function: Callable[..., Any], /, *args: Any) -> "RayTask":
        """Schedules `function(*args)` on a worker."""
        return RayTask(self._call.remote(function, *args))


def _call(function: Callable[..., Any], *args: Any) -> Any:
    return function(*args)


class RayTask:
    """A future that cancels the underlying task. Ray's own future would leave it queued."""

    def __init__(self, reference: Any) -> None:
        self._reference = reference
        future = reference.future()
        self.done = future.done
        self.result = future.result

    def cancel(self) -> None:
        importlib.import_module("ray").cancel(self._reference)
