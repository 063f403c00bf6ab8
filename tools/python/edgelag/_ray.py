"""An executor for Ray, which has none."""

import importlib
from collections.abc import Callable
from typing import Any


class RayExecutor:
    """Submits tasks to the cluster of `ray.init`.

    Accepts Ray task options, such as `num_cpus=4`.
    """

    def __init__(self, **options: Any) -> None:
        self._call = importlib.import_module("ray").remote(_call).options(**options)

    def submit(self, function: Callable[..., Any], /, *args: Any) -> "RayTask":
        """Starts `function(*args)` on a worker."""
        return RayTask(self._call.remote(function, *args))


def _call(function: Callable[..., Any], *args: Any) -> Any:
    return function(*args)


class RayTask:
    """A future. Canceling Ray's own future would leave the task in the cluster's queue."""

    def __init__(self, reference: Any) -> None:
        self._reference = reference
        future = reference.future()
        self.done = future.done
        self.result = future.result

    def cancel(self) -> None:
        importlib.import_module("ray").cancel(self._reference)
