"""Finds the program `edgelag`, and prepares its environment."""

import functools
import importlib.metadata
import os
import shutil

from ._errors import Error


def program() -> str:
    """The path in EDGELAG_PROGRAM, else the program that was installed with this module, else the first on PATH."""
    path = os.environ.get("EDGELAG_PROGRAM") or _installed() or shutil.which("edgelag")
    if path is None:
        raise Error(
            "the program edgelag is not installed; install the wheel, or name it in EDGELAG_PROGRAM"
        )
    return path


def environment() -> dict[str, str]:
    """With these variables, the program reports its progress often, and stops when this process ends in any way."""
    return {"EDGELAG_PROGRESS_MS": "250", **os.environ, "EDGELAG_PARENT_PID": str(os.getpid())}


@functools.cache
def _installed() -> str | None:
    """Notebooks and workers often run in an environment that is not activated, so PATH does not lead to it."""
    try:
        files = importlib.metadata.files("edgelag") or []
    except importlib.metadata.PackageNotFoundError:
        return None
    paths = (
        os.path.normpath(file.locate()) for file in files if file.name in ("edgelag", "edgelag.exe")
    )
    return next((path for path in paths if os.path.isfile(path)), None)
