"""Takes the README's light and dark report screenshots. Requires Chromium.

Rendering varies across browser versions, so comparing pixels can't detect an outdated screenshot.
Instead, a sidecar file records the source page's hash.
"""

import hashlib
import subprocess

# Just wide enough to fit the table beside the map, and cropped below the request path.
WIDTH, HEIGHT = 1260, 880
# Maps each file name to Chromium's `preferredColorScheme` value.
SCHEMES = {"report-dark.png": 0, "report-light.png": 1}
FINGERPRINT = "report.sha256"


def files(directory):
    """Returns the screenshot paths in `directory`."""
    return [directory / name for name in SCHEMES]


def fingerprint(page):
    return hashlib.sha256(page.read_bytes()).hexdigest() + "\n"


def are_current(page, directory):
    """Returns whether the screenshots in `directory` were taken from this version of `page`."""
    hash_file = directory / FINGERPRINT
    return hash_file.exists() and hash_file.read_text() == fingerprint(page)


def take(page, directory):
    """Captures `page` in both color schemes, overwriting the screenshots in `directory`."""
    for name, scheme in SCHEMES.items():
        options = [
            "--headless",
            "--no-sandbox",
            "--hide-scrollbars",
            "--force-device-scale-factor=1.5",
            f"--window-size={WIDTH},{HEIGHT}",
            f"--blink-settings=preferredColorScheme={scheme}",
            f"--screenshot={directory / name}",
        ]
        subprocess.run(["chromium", *options, page.as_uri()], check=True, capture_output=True)
    (directory / FINGERPRINT).write_text(fingerprint(page))
