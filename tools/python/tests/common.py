"""What the tests share."""

import os
import re
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[3]
PROGRAM = Path(sys.executable).with_name("edgelag")
TTL = "namespace.kv.cache.edge.ttl"
# Four points. The threshold excludes the long TTLs, and the others tie.
PLAN = f"""
seed = 3
trials = 12
duration = "20s"
warmup = "2s"
require = ['stale_rate{{op="read"}} < 25%']
maximize = 'hit_ratio'
[network]
rtt.constant = "80ms"
[namespace.kv]
keys.count = 5
replicas = ["IAD"]
cache.edge = {{ ttl = "1s" }}
visibility.writes = 0
[client.users]
at = ["SIN", "FRA"]
per_location = true
namespace = "kv"
arrivals.poisson = "20/s"
mix = {{ read = 0.9, write = 0.1 }}
[sweep]
"{TTL}" = ["300ms", "301ms", "2s", "4s"]
"""


class InFolder(unittest.TestCase):
    """Each test runs in an empty folder with plan.toml."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(folder.name)
        Path("plan.toml").write_text(PLAN)

    def assert_same_as_program(self, folder, *arguments):
        """The expected bytes are those of the program in one process, without Python."""
        ran = subprocess.run(
            [PROGRAM, *arguments, "--quiet", "--out=expected"], capture_output=True, text=True
        )
        self.assertIn(ran.returncode, (0, 1, 3), ran.stderr)

        expected = files_in("expected")
        actual = files_in(folder)
        self.assertIn("summary.csv", expected)
        self.assertEqual(sorted(actual), sorted(expected))
        differing = [name for name in expected if actual[name] != expected[name]]
        self.assertEqual(differing, [], "the bytes differ")


def files_in(folder):
    return {path.name: path.read_bytes() for path in Path(folder).iterdir()}


def wait_until(condition, seconds=60):
    """Raises TimeoutError if the condition does not come true. The limit is generous."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"the condition is still false after {seconds} s")
        time.sleep(0.01)


def examples(page, heading=None):
    """The Python blocks of a page of the guide, or of one of its sections, as one script."""
    text = (ROOT / "docs/src/how-to" / page).read_text()
    if heading:
        text = re.split(r"^##+ ", text.split(f"# {heading}\n")[1], flags=re.M)[0]

    blocks = re.findall(r"^```python\n(.*?)^```$", text, re.M | re.S)
    assert blocks, f"{page} has no example"
    return "\n".join(blocks)
