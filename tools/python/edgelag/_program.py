"""Locates the `edgelag` binary and sets up its environment."""

import functools
import importlib.metadata
import os
import shutil

from ._errors import Error


def find_binary() -> str:
    """Returns the path to the `edgelag` binary.

    Checks EDGELAG_PROGRAM, then the binary installed with this module, then PATH.
    """
    path = os.environ.get("EDGELAG_PROGRAM") or _bundled_binary() or shutil.which("edgelag")
    if path is None:
        raise Error(
            "the program edgelag is not installed; install the wheel, or name it in EDGELAG_PROGRAM"
        )
    return path


def environment() -> dict[str, str]:
    """Builds an environment that makes the child report progress often and exit with its parent."""
    return {"EDGELAG_PROGRESS_MS": "250", **os.environ, "EDGELAG_PARENT_PID": str(os.getpid())}


@functools.cache
def _bundled_binary() -> str | None:
    """Returns the path to the binary installed by the wheel, if any.

    Notebooks and workers often run without activating their virtual environment, so the binary may
    not be on PATH.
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
