#!/usr/bin/env python3
"""Counts how often edgelag's verdicts are right with default settings.

    cargo build --release
    benches/audit/audit.py --seed 1 2 3 --count 9
    benches/audit/audit.py --seed 1 --show ttl:7

It asks the random questions of questions.py, and reads only exit codes and JSON. It fails after any
false pass, more than 1% false failures, or too few right answers or covering intervals.

Needs only the standard library, and os.wait4, which Windows lacks.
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
# Some formulas neglect small effects, and percentiles come from histograms.
FORMULA_ERROR = 0.002


@dataclass
class Result:
    family: str
    name: str
    outcome: str
    # Whether the interval contains the true value; None without an interval.
    is_covered: bool | None
    cpu_seconds: float
    details: str


def run(edgelag, question):
    """Returns the exit code, the output and the CPU seconds of a run on one thread."""
    with tempfile.TemporaryDirectory() as folder, tempfile.TemporaryFile("w+") as output:
        Path(folder, "question.toml").write_text(question.scenario)
        command = [edgelag, "run", "question.toml", "--format", "json", "--threads", "1"]
        with tempfile.TemporaryFile("w+") as errors:
            process = subprocess.Popen(
                command + question.options(), cwd=folder, stdout=output, stderr=errors
            )
            _, status, usage = os.wait4(process.pid, 0)
            code = process.returncode = os.waitstatus_to_exitcode(status)
            source = output if code in (0, 1, 3) else errors
            source.seek(0)
            return code, source.read(), usage.ru_utime + usage.ru_stime


def outcome_of(question, code, results, checks):
    """Judges the verdict. `checks` has the question's threshold for each case."""
    if code == 3:
        return "inconclusive"

    right = question.right_choice()
    choice = 0 if code == 0 else -1
    if question.choices and code == 0:
        labels = [check["case"] for check in checks]
        choice = max(map(labels.index, results["chosen"]))
        statuses = {it["status"] for it in results["thresholds"] if it["case"] == labels[right]}
        # The right case was left open, and not rejected.
        if choice < right and "inconclusive" in statuses and "fail" not in statuses:
            return "inconclusive"

    if choice == right:
        return "right"
    return "false pass" if choice > right else "false fail"


def ask(edgelag, seed, family, number):
    question = draw(family, seed, number)
    name = f"--seed {seed} --show {family}:{number}"
    code, output, cpu_seconds = run(edgelag, question)
    if code not in (0, 1, 3):
        # It may refuse a question that is beyond its budget.
        outcome = "inconclusive" if "--effort" in output else "error"
        return Result(family, name, outcome, None, cpu_seconds, output.strip()[:200])

    results = json.loads(output)
    checks = [it for it in results["thresholds"] if it["threshold"] == question.threshold()]
    # A threshold has a check for each period, and for reads and writes. The worst one counts.
    worst = {}
    for check in sorted(checks, key=lambda it: it["value"] or 0):
        worst[check["case"]] = check
    checks = [worst[label] for label in dict.fromkeys(it["case"] for it in checks)]

    truth = question.truth
    check = checks[question.truths().index(truth)]
    low, high = check["ci_lo"], check["ci_hi"]
    is_covered = None
    if low is not None:
        high = math.inf if high is None else high
        is_covered = low <= truth * (1 + FORMULA_ERROR) and truth * (1 - FORMULA_ERROR) <= high

    details = f"{question.threshold()}, true {truth:.4g}, found {check['value']} ({low} to {high})"
    outcome = outcome_of(question, code, results, checks)
    return Result(family, name, outcome, is_covered, cpu_seconds, details)


def share(results, outcome):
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
        cells = [len(rows), *(sum(row.outcome == it for row in rows) for it in OUTCOMES)]
        cells += [f"{coverage(rows):.1%}", f"{statistics.median(seconds):.1f} s"]
        p95 = sorted(seconds)[math.ceil(0.95 * len(seconds)) - 1]
        cells += [f"{p95:.1f} s", f"{max(seconds):.1f} s"]
        print(f"{family:9}" + "".join(f"{cell:>13}" for cell in cells))


def shortcomings(results):
    """The requirements that the results miss."""
    requirements = {
        "no false pass": share(results, "false pass") == 0,
        "no error": share(results, "error") == 0,
        f"at most {MAX_FALSE_FAILURES:.0%} false failures": (
            share(results, "false fail") <= MAX_FALSE_FAILURES
        ),
        f"at least {MIN_RIGHT:.0%} right": share(results, "right") >= MIN_RIGHT,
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
        for result in pool.map(lambda task: ask(arguments.edgelag, *task), tasks):
            results.append(result)
            if result.outcome != "right" or result.is_covered is False:
                print(f"{result.outcome}: {result.name}: {result.details}", flush=True)

    print_table(results)
    if missed := shortcomings(results):
        sys.exit(f"Not reached: {'; '.join(missed)}")


if __name__ == "__main__":
    main()
