#!/usr/bin/env python3
"""Counts how often `edgelag why` names the right fix with default settings.

    cargo build --release
    benches/audit/why.py --seed 1 --count 30

The questions are those of the family `ttl`. Their messages take no time, so purges remove all stale
reads. With only one cache, so does write-through, and it needs fewer origin requests. The audit
fails if fewer than 90% of the answers name that fix first.
"""

import argparse
import json
import os
import subprocess
import sys
import tempfile
import tomllib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from audit import TARGET
from questions import draw

MIN_RIGHT = 0.9


def right_fix(question):
    cities = tomllib.loads(question.scenario)["client"]["users"]["at"]
    return "write-through" if len(cities) == 1 else "purge on each write"


def best_fixes(edgelag, question):
    """The names of the best fixes, or else a text that says why there are none."""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, "question.toml").write_text(question.scenario)
        command = [edgelag, "why", "question.toml", "--format", "json", "--threads", "1"]
        ran = subprocess.run(command, cwd=folder, capture_output=True, text=True)
    if ran.returncode != 0:
        return ran.stderr.strip()[:200]

    fixes = json.loads(ran.stdout)["fixes"]
    return [fix["name"] for fix in fixes if fix["is_best"]] if fixes else "no stale read found"


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--edgelag", type=Path, default=TARGET / "release/edgelag")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=30)
    arguments = parser.parse_args()

    questions = [draw("ttl", arguments.seed, number) for number in range(arguments.count)]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        answers = list(pool.map(lambda it: best_fixes(arguments.edgelag.resolve(), it), questions))

    right = 0
    for number, answer in enumerate(answers):
        if isinstance(answer, list) and answer[:1] == [right_fix(questions[number])]:
            right += 1
        else:
            print(f"--seed {arguments.seed} ttl:{number}: {answer}")
    print(f"{right} of {len(answers)} right")
    return 0 if right >= MIN_RIGHT * len(answers) else 1


if __name__ == "__main__":
    sys.exit(main())
