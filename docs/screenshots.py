"""Takes the README's light and dark screenshots of a lesson. Requires what the browser tests do.

Rendering varies across browser versions, so comparing pixels can't detect an outdated screenshot.
Instead, a sidecar file records a hash of the sources that the picture comes from.
"""

import hashlib
import os
import subprocess
from pathlib import Path

DOCS = Path(__file__).resolve().parent
NAMES = ["lesson-dark.png", "lesson-light.png"]
FINGERPRINT = "lesson.sha256"
# Relative to src/teach. A test checks the lesson's numbers against the simulation.
SOURCES = ["lessons/01-*/*", "pages/play/lesson*", "playground/lessons/diagram/*"]


def files(directory):
    """Returns the screenshot paths in `directory`."""
    return [directory / name for name in NAMES]


def fingerprint():
    teach = DOCS.parent / "src/teach"
    paths = sorted(path for pattern in SOURCES for path in teach.glob(pattern))
    return hashlib.sha256(b"".join(path.read_bytes() for path in paths)).hexdigest() + "\n"


def are_current(directory):
    """Returns whether the screenshots in `directory` were taken from today's sources."""
    hash_file = directory / FINGERPRINT
    return hash_file.exists() and hash_file.read_text() == fingerprint()


def take(binary, directory):
    """Captures the lesson in both color schemes, overwriting the screenshots in `directory`."""
    environment = {**os.environ, "EDGELAG": str(binary)}
    command = ["node", DOCS / "screenshots.mjs", directory]
    subprocess.run(command, env=environment, check=True, stdout=subprocess.DEVNULL)
    (directory / FINGERPRINT).write_text(fingerprint())
