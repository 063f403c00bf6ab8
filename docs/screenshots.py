"""The README's pictures of the report, light and dark. Taking them needs Chromium.

Their pixels differ between versions of the browser. So a file beside them says which page they
show.
"""

import hashlib
import subprocess

# Just wide enough for the setup to fit next to the map. The picture ends below the request path.
WIDTH, HEIGHT = 1140, 760
# The values of Chromium's setting `preferredColorScheme`.
SCHEMES = {"report-dark.png": 0, "report-light.png": 1}
FINGERPRINT = "report.sha256"


def files(folder):
    """The paths of the pictures."""
    return [folder / name for name in SCHEMES]


def fingerprint(page):
    return hashlib.sha256(page.read_bytes()).hexdigest() + "\n"


def are_current(page, folder):
    """Whether the pictures in the folder show this page."""
    stored = folder / FINGERPRINT
    return stored.exists() and stored.read_text() == fingerprint(page)


def take(page, folder):
    """Replaces the pictures in the folder by new ones of this page."""
    for name, scheme in SCHEMES.items():
        options = [
            "--headless",
            "--no-sandbox",
            "--hide-scrollbars",
            "--force-device-scale-factor=1.5",
            f"--window-size={WIDTH},{HEIGHT}",
            f"--blink-settings=preferredColorScheme={scheme}",
            f"--screenshot={folder / name}",
        ]
        subprocess.run(["chromium", *options, page.as_uri()], check=True, capture_output=True)
    (folder / FINGERPRINT).write_text(fingerprint(page))
