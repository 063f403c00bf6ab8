"""Shared test fixtures and helpers."""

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
# A four-point sweep. The two long TTLs fail the threshold, and the two short ones tie.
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
    """A base class that runs each test in a temporary directory containing only plan.toml."""

    def setUp(self):
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(directory.name)
        Path("plan.toml").write_text(PLAN)

    def assert_same_as_program(self, directory, *arguments):
        """Asserts that `directory` is byte-identical to the output of a single-process CLI run."""
        result = subprocess.run(
            [PROGRAM, *arguments, "--quiet", "--out=expected"], capture_output=True, text=True
        )
        self.assertIn(result.returncode, (0, 1, 3), result.stderr)

        expected = read_files("expected")
        actual = read_files(directory)
        self.assertIn("summary.csv", expected)
        self.assertEqual(sorted(actual), sorted(expected))
        mismatches = [name for name in expected if actual[name] != expected[name]]
        self.assertEqual(mismatches, [], "the bytes differ")


def read_files(directory):
    return {path.name: path.read_bytes() for path in Path(directory).iterdir()}


def wait_until(condition, seconds=60):
    """Polls until `condition` holds. Raises TimeoutError after `seconds`."""
    deadline = time.monotonic() + seconds
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"the condition is still false after {seconds} s")
        time.sleep(0.01)


def examples(page, heading=None):
    """Concatenates the Python blocks from a guide page, or one section of it, into a script."""
    text = (ROOT / "docs/src/how-to" / page).read_text()
    if heading:
        text = re.split(r"^##+ ", text.split(f"# {heading}\n")[1], flags=re.M)[0]

    blocks = re.findall(r"^```python\n(.*?)^```$", text, re.M | re.S)
    assert blocks, f"{page} has no example"
    return "\n".join(blocks)
