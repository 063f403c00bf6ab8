#!/usr/bin/env python3
"""Measures how often `edgelag why` recommends the correct fix with default settings.

    cargo build --release
    benches/audit/why.py --seed 1 --count 30

The audit uses the `ttl` question family, where zero network latency lets purges eliminate all stale
reads. With a single cache, write-through does the same with fewer origin requests. The audit fails
unless the correct fix ranks first for at least 90% of the questions. If 98% of all answers are
right, 30 questions fail by chance in 1 run of 350.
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


def expected_fix(question):
    cities = tomllib.loads(question.scenario)["client"]["users"]["at"]
    return "write-through" if len(cities) == 1 else "purge on each write"


def best_fixes(edgelag, question):
    """Returns the recommended fix names as a list, or a string explaining why there are none."""
    with tempfile.TemporaryDirectory() as directory:
        Path(directory, "question.toml").write_text(question.scenario)
        command = [edgelag, "why", "question.toml", "--format", "json", "--threads", "1"]
        process = subprocess.run(command, cwd=directory, capture_output=True, text=True)
    if process.returncode != 0:
        return process.stderr.strip()[:200]

    fixes = json.loads(process.stdout)["fixes"]
    return [fix["name"] for fix in fixes if fix["is_best"]] if fixes else "no stale read found"


def main():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("--edgelag", type=Path, default=TARGET / "release/edgelag")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--count", type=int, default=30)
    arguments = parser.parse_args()

    questions = [draw("ttl", arguments.seed, number) for number in range(arguments.count)]
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        answers = list(
            pool.map(lambda question: best_fixes(arguments.edgelag.resolve(), question), questions)
        )

    correct = 0
    for number, answer in enumerate(answers):
        if isinstance(answer, list) and answer[:1] == [expected_fix(questions[number])]:
            correct += 1
        else:
            print(f"--seed {arguments.seed} ttl:{number}: {answer}")
    print(f"{correct} of {len(answers)} right")
    return 0 if correct >= MIN_RIGHT * len(answers) else 1


if __name__ == "__main__":
    sys.exit(main())
