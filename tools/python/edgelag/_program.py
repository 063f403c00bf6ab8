"""Finds the program `edgelag`, and prepares its environment."""

import functools
import importlib.metadata
import os
import shutil

from ._errors import Error


def program() -> str:
    """The path to the `edgelag` binary.

    Checks EDGELAG_PROGRAM, then the binary installed with this module, then PATH.
    """
    path = os.environ.get("EDGELAG_PROGRAM") or _installed() or shutil.which("edgelag")
    if path is None:
        raise Error(
            "the program edgelag is not installed; install the wheel, or name it in EDGELAG_PROGRAM"
        )
    return path


def environment() -> dict[str, str]:
    """Variables that make the program report its progress often, and end with this process."""
    return {"EDGELAG_PROGRESS_MS": "250", **os.environ, "EDGELAG_PARENT_PID": str(os.getpid())}


@functools.cache
def _installed() -> str | None:
    """The program of the wheel.

    Notebooks and workers often run in an environment that is not activated, so PATH does not lead
    to it.
    """
    try:
        files = importlib.metadata.files("edgelag") or []
    except importlib.metadata.PackageNotFoundError:
        return None

    for file in files:
        if file.name in ("edgelag", "edgelag.exe"):
            path = os.path.normpath(file.locate())
            if os.path.isfile(path):
                return path
    return None
