#!/usr/bin/env python3
"""Compares predictions of edgelag with measurements of real stores and caches on this machine.

    tools/validation/validate.py redis-replica

README.md explains the method, and how to add an arrangement.
"""

import argparse
import importlib.util
import pathlib
import sys

from testbed import clock, prediction, report, scenarios
from testbed.arrangement import Arrangement
from testbed.estimates import GROUPS
from testbed.flows import has_flows
from testbed.measurement import Series, measure
from testbed.priority import precise_timers
from testbed.processes import MissingProgram, Processes

HERE = pathlib.Path(__file__).resolve().parent
ARRANGEMENTS = HERE / "arrangements"
# Arrangements and their durations in seconds for a short check.
SHORT = {"redis-replica": 20, "nginx-ttl": 40}
# Arrangements that are measured several times, each time with new programs: a run has only one
# fault, and what happens in it is random.
RUNS = {
    "etcd-five-killed": 30,
    "nginx-origin-errors": 10,
    "redis-sentinel": 10,
    "redis-sentinel-fenced": 10,
}
# Arrangements whose hit ratio and requests to the origin are compared too.
WITH_TRAFFIC = {"caffeine-refresh", "caffeine-sliding", "nginx-origin-errors"}


class Refused(Exception):
    """The options do not fit the arrangement."""


def main():
    options = parse_options()
    if options.list:
        for name in names():
            print(f"{name:32}{load_scenario(name)['title']}")
        return 0

    if options.short:
        agree = [agrees_briefly(name, options, duration) for name, duration in SHORT.items()]
    else:
        chosen = names() if options.all else options.arrangement
        agree = [validate(name, options, options.seconds).agrees for name in chosen]
    return 0 if all(agree) else 1


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("arrangement", nargs="*", help="arrangements to validate")
    parser.add_argument("--all", action="store_true", help="validate all arrangements")
    parser.add_argument(
        "--short", action="store_true", help="validate two arrangements in about a minute"
    )
    parser.add_argument("--list", action="store_true", help="list the arrangements")
    parser.add_argument(
        "--seconds",
        type=float,
        help="duration of the measurement [default: that of the scenario]",
    )
    parser.add_argument(
        "--out", type=pathlib.Path, help="write tables to a folder per arrangement in OUT"
    )
    parser.add_argument(
        "--edgelag",
        default=HERE.parent.parent / "target/release/edgelag",
        help="the edgelag program",
    )

    options = parser.parse_args()

    if not (options.arrangement or options.all or options.short or options.list):
        parser.error("name an arrangement, or use --all, --short or --list")
    if unknown := set(options.arrangement) - set(names()):
        parser.error(f"unknown arrangement: {', '.join(unknown)}; --list shows all")
    return options


def names():
    return sorted(path.stem for path in ARRANGEMENTS.glob("*.toml"))


def scenario_path(name):
    return ARRANGEMENTS / f"{name}.toml"


def load_scenario(name):
    return scenarios.load(scenario_path(name))


def load_arrangement(name):
    """The subclass of `Arrangement` in NAME.py. Variants such as `NAME-cut` can omit their file."""
    while not (ARRANGEMENTS / f"{name}.py").exists() and "-" in name:
        name = name.rpartition("-")[0]

    spec = importlib.util.spec_from_file_location(name, ARRANGEMENTS / f"{name}.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)

    for item in vars(module).values():
        if isinstance(item, type) and issubclass(item, Arrangement) and item.__module__ == name:
            return item
    raise Refused(f"{name}.py has no subclass of Arrangement")


def agrees_briefly(name, options, duration):
    """Whether a short measurement agrees, or shows nothing because the machine was too busy.

    The second try makes a false alarm unlikely: one of a thousand correct metrics exceeds its
    interval, and machines are seldom busy twice.
    """
    for seed in (1, 2):
        result = validate(name, options, duration, confidence=0.999, seed=seed)
        if result.agrees:
            return True

    if result.was_disturbed:
        print(f"inconclusive: the machine was too busy to measure {name}")
    return result.was_disturbed


def validate(name, options, duration=None, confidence=0.99, seed=1):
    """Measures and predicts one arrangement, by default for its duration. Returns the report."""
    scenario = load_scenario(name)
    if duration and "fault" in scenario:
        raise Refused(f"{name} has faults at fixed times, so it needs its whole duration")
    duration = duration or scenarios.duration_of(scenario)
    if duration <= scenarios.warmup_of(scenario):
        raise Refused(f"{name} needs more than its warm-up of {scenario['warmup']}")

    with precise_timers() as priority:
        runs = [measure_once(name, duration, seed + run) for run in range(RUNS.get(name, 1))]
    measured = Series(runs, duration, priority)

    result = compare(name, measured, options.edgelag, confidence)
    result.print()
    if options.out:
        result.write(options.out / name)
    return result


def measure_once(name, duration, seed):
    """Starts the programs of an arrangement, measures one run, and ends them."""
    with Processes(scenario_path(name), seed) as processes:
        arrangement = load_arrangement(name)(load_scenario(name), processes)
        return clock.run(measure(arrangement, duration))


def compare(name, measured, edgelag, confidence):
    """Predicts an arrangement with its measured service times, and returns the report."""
    scenario = load_scenario(name)
    path = scenario_path(name)
    settings = {**measured.runs[0].services, "duration": f"{measured.duration}s"}
    trials = max(GROUPS, len(measured.runs))

    if has_flows(scenario):
        predicted = prediction.flows(edgelag, path, settings, trials)
        return report.of_flows(scenario, predicted, measured, confidence)

    predicted = prediction.trials(edgelag, path, settings, trials)
    traffic = None
    if name in WITH_TRAFFIC:
        traffic = prediction.traffic(edgelag, path, settings, trials)
    return report.of_operations(scenario, predicted, measured, confidence, traffic)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (Refused, MissingProgram) as error:
        print(error, file=sys.stderr)
        sys.exit(2)
