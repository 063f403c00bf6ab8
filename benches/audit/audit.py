#!/usr/bin/env python3
"""Measures how often edgelag reaches the correct verdict with default settings.

    cargo build --release
    benches/audit/audit.py --seed 1 2 3 --count 9
    benches/audit/audit.py --seed 1 --show ttl:7

The audit runs random questions from questions.py as black-box tests, using only exit codes and JSON
output. It fails on any false pass or error, over 1% false failures, under 95% correct verdicts, or
under 92% confidence interval coverage.

The nightly tier asks 130 questions. If 2% of intervals miss and 2% of verdicts are inconclusive, it
fails by chance on 1 night in 60. If 5% of intervals miss, as they may, add 1 night in 16.

Uses only the standard library. Doesn't run on Windows, which has no os.wait4.
"""

import argparse
import json
import math
import os
import shlex
import statistics
import subprocess
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path

from questions import FAMILIES, draw

ROOT = Path(__file__).resolve().parents[2]
TARGET = Path(os.environ.get("CARGO_TARGET_DIR", ROOT / "target"))
OUTCOMES = ("right", "false pass", "false fail", "inconclusive", "error")
MAX_FALSE_FAILURES, MIN_RIGHT, MIN_COVERAGE = 0.01, 0.95, 0.92
# Relative tolerance for histogram bucketing and for small effects that some formulas ignore.
FORMULA_ERROR = 0.002


@dataclass
class Result:
    family: str
    name: str
    outcome: str
    # Whether the confidence interval contains the true value, or None if there is no interval.
    is_covered: bool | None
    cpu_seconds: float
    details: str


def run(edgelag, question):
    """Runs a question on one thread. Returns (exit code, JSON or error output, CPU seconds)."""
    with tempfile.TemporaryDirectory() as directory, tempfile.TemporaryFile("w+") as output:
        Path(directory, "question.toml").write_text(question.scenario)
        command = [edgelag, "run", "question.toml", "--format", "json", "--threads", "1"]
        with tempfile.TemporaryFile("w+") as errors:
            process = subprocess.Popen(
                command + question.options(), cwd=directory, stdout=output, stderr=errors
            )
            _, status, usage = os.wait4(process.pid, 0)
            code = process.returncode = os.waitstatus_to_exitcode(status)
            source = output if code in (0, 1, 3) else errors
            source.seek(0)
            return code, source.read(), usage.ru_utime + usage.ru_stime


def grade(question, code, results, checks):
    """Grades a verdict against the exact answer. `checks` holds one threshold result per case."""
    if code == 3:
        return "inconclusive"

    expected = question.expected_choice()
    choice = 0 if code == 0 else -1
    if question.choices and code == 0:
        labels = [check["case"] for check in checks]
        choice = max(map(labels.index, results["chosen"]))
        statuses = {
            row["status"] for row in results["thresholds"] if row["case"] == labels[expected]
        }
        # Choosing an earlier case isn't a false failure if the correct one was merely undecided.
        if choice < expected and "inconclusive" in statuses and "fail" not in statuses:
            return "inconclusive"

    if choice == expected:
        return "right"
    return "false pass" if choice > expected else "false fail"


def evaluate(edgelag, seed, family, number):
    question = draw(family, seed, number)
    name = f"--seed {seed} --show {family}:{number}"
    code, output, cpu_seconds = run(edgelag, question)
    if code not in (0, 1, 3):
        # edgelag is allowed to reject a run that would exceed its budget.
        outcome = "inconclusive" if "--effort" in output else "error"
        return Result(family, name, outcome, None, cpu_seconds, output.strip()[:200])

    results = json.loads(output)
    checks = [row for row in results["thresholds"] if row["threshold"] == question.threshold()]
    # Thresholds are checked separately per period and operation type. Keep each case's worst check.
    worst = {}
    for check in sorted(checks, key=lambda row: row["value"] or 0):
        worst[check["case"]] = check
    checks = [worst[label] for label in dict.fromkeys(row["case"] for row in checks)]

    truth = question.truth
    check = checks[question.truths().index(truth)]
    low, high = check["ci_lo"], check["ci_hi"]
    is_covered = None
    if low is not None:
        high = math.inf if high is None else high
        is_covered = low <= truth * (1 + FORMULA_ERROR) and truth * (1 - FORMULA_ERROR) <= high

    details = f"{question.threshold()}, true {truth:.4g}, found {check['value']} ({low} to {high})"
    outcome = grade(question, code, results, checks)
    return Result(family, name, outcome, is_covered, cpu_seconds, details)


def outcome_rate(results, outcome):
    return sum(result.outcome == outcome for result in results) / len(results)


def coverage(results):
    with_interval = [result.is_covered for result in results if result.is_covered is not None]
    return statistics.fmean(with_interval) if with_interval else math.nan


def print_table(results):
    columns = ("asked", *OUTCOMES, "coverage", "median CPU", "p95 CPU", "max CPU")
    print(f"{'':9}" + "".join(f"{column:>13}" for column in columns))

    for family in [*dict.fromkeys(result.family for result in results), "all"]:
        rows = [result for result in results if family in (result.family, "all")]
        seconds = [row.cpu_seconds for row in rows]
        cells = [len(rows), *(sum(row.outcome == outcome for row in rows) for outcome in OUTCOMES)]
        cells += [f"{coverage(rows):.1%}", f"{statistics.median(seconds):.1f} s"]
        p95 = sorted(seconds)[math.ceil(0.95 * len(seconds)) - 1]
        cells += [f"{p95:.1f} s", f"{max(seconds):.1f} s"]
        print(f"{family:9}" + "".join(f"{cell:>13}" for cell in cells))


def unmet_requirements(results):
    requirements = {
        "no false pass": outcome_rate(results, "false pass") == 0,
        "no error": outcome_rate(results, "error") == 0,
        f"at most {MAX_FALSE_FAILURES:.0%} false failures": (
            outcome_rate(results, "false fail") <= MAX_FALSE_FAILURES
        ),
        f"at least {MIN_RIGHT:.0%} right": outcome_rate(results, "right") >= MIN_RIGHT,
        f"a coverage of at least {MIN_COVERAGE:.0%}": coverage(results) >= MIN_COVERAGE,
    }
    return [text for text, is_met in requirements.items() if not is_met]


def parse_arguments():
    parser = argparse.ArgumentParser(
        description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter
    )
    parser.add_argument("--edgelag", type=os.path.abspath, default=TARGET / "release/edgelag")
    parser.add_argument("--seed", type=int, nargs="+", default=[1])
    parser.add_argument("--count", type=int, default=8, help="questions per family and seed")
    parser.add_argument("--only", nargs="+", choices=FAMILIES, default=list(FAMILIES))
    parser.add_argument("--show", metavar="FAMILY:NUMBER", help="print one question")
    return parser.parse_args()


def main():
    arguments = parse_arguments()
    if arguments.show:
        family, number = arguments.show.split(":")
        question = draw(family, arguments.seed[0], int(number))
        print(f"# Options: {shlex.join(question.options())}\n# Truth: {question.truths()}")
        print(question.scenario)
        return

    tasks = [
        (seed, family, number)
        for seed in arguments.seed
        for number in range(arguments.count)
        for family in arguments.only
    ]
    results = []
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        for result in pool.map(lambda task: evaluate(arguments.edgelag, *task), tasks):
            results.append(result)
            if result.outcome != "right" or result.is_covered is False:
                print(f"{result.outcome}: {result.name}: {result.details}", flush=True)

    print_table(results)
    if missed := unmet_requirements(results):
        sys.exit(f"Not reached: {'; '.join(missed)}")


if __name__ == "__main__":
    main()
