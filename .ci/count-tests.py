#!/usr/bin/env python3
"""Checks that every Rust test runs somewhere, and that the pre-merge tier skips no slow suite.

It compares the `#[test]` functions in the source with the tests that each nextest profile selects.
That catches a filter that is too wide, a file without a `mod` line, and a crate that isn't built.
"""

import json
import re
import subprocess
import sys
from collections import Counter
from pathlib import Path
from typing import NamedTuple

ROOT = Path(__file__).resolve().parent.parent
TEST_FUNCTION = re.compile(r"^\s*#\[test\]$.*?\bfn (\w+)", re.M | re.S)
NAME_IN_FILTER = re.compile(r"test\(=([\w:]+)\)")


class Test(NamedTuple):
    binary: str
    path: str
    is_slow: bool


def output(*command):
    return subprocess.check_output(command, cwd=ROOT, text=True)


def written_tests():
    """Counts the test functions in the source by name."""
    files = output("git", "ls-files", "--cached", "--others", "--exclude-standard", "*.rs")
    paths = [ROOT / name for name in files.splitlines()]
    texts = [path.read_text() for path in paths if path.exists()]
    return Counter(name for text in texts for name in TEST_FUNCTION.findall(text))


def selected_tests(profile):
    """Returns a profile's quick and slow tests."""
    options = ["--profile", profile, "--run-ignored", "all", "--message-format", "json"]
    listing = json.loads(output("cargo", "nextest", "list", "--cargo-quiet", *options))
    return {
        Test(binary, path, test["ignored"])
        for binary, suite in listing["rust-suites"].items()
        for path, test in suite["testcases"].items()
        if test["filter-match"]["status"] == "matches"
    }


def slow_modules(tests):
    return {f"{test.binary} {test.path.rpartition('::')[0]}" for test in tests if test.is_slow}


def main():
    written = written_tests()
    pre_merge, nightly, release = map(selected_tests, ["pre-merge", "nightly", "release"])
    print(
        f"{written.total()} tests: {len(pre_merge)} before a merge, "
        f"{len(nightly - pre_merge)} more nightly, and {len(release - nightly)} more for a release"
    )

    everything = nightly | release
    names = Counter(test.path.rpartition("::")[2] for test in everything)
    filtered = set(NAME_IN_FILTER.findall((ROOT / ".config/nextest.toml").read_text()))
    problems = {
        "runs in no tier": written - names,
        "wasn't found in the source": names - written,
        "doesn't run nightly": {test.path for test in pre_merge - nightly},
        "has no slow test before a merge": slow_modules(nightly) - slow_modules(pre_merge),
        "is in a filter, but doesn't exist": filtered - {test.path for test in everything},
    }
    messages = [
        f"{name} {problem}" for problem, found in problems.items() for name in sorted(found)
    ]
    if messages:
        sys.exit("\n".join(messages))


if __name__ == "__main__":
    main()
