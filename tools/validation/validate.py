#!/usr/bin/env python3
"""Compares predictions of edgelag with measurements of real stores and caches on this machine.

    tools/validation/validate.py redis-replica

README.md explains the method, and how to add a setup.
"""

import argparse
import importlib.util
import pathlib
import sys

from testbed import clock, prediction, report, scenarios
from testbed.estimates import GROUPS
from testbed.flows import has_flows
from testbed.measurement import Series, measure
from testbed.priority import precise_timers
from testbed.processes import MissingProgram, Processes
from testbed.setup import Setup

HERE = pathlib.Path(__file__).resolve().parent
SETUPS = HERE / "setups"
# Setups and their durations in seconds for a short check.
SHORT = {"redis-replica": 20, "nginx-ttl": 40}
# Setups that are measured several times, each time with new programs: a run has only one
# fault, and what happens in it is random.
RUNS = {
    "etcd-five-killed": 30,
    "nginx-origin-errors": 10,
    "redis-sentinel": 10,
    "redis-sentinel-fenced": 10,
}
# Setups whose hit ratio and requests to the origin are compared too.
WITH_TRAFFIC = {"caffeine-refresh", "caffeine-sliding", "nginx-origin-errors"}


class Refused(Exception):
    """The options do not fit the setup."""


def main():
    options = parse_options()
    if options.list:
        for name in names():
            print(f"{name:32}{load_scenario(name)['title']}")
        return 0

    if options.short:
        agree = [agrees_briefly(name, options, duration) for name, duration in SHORT.items()]
    else:
        chosen = names() if options.all else options.setup
        agree = [validate(name, options, options.seconds).agrees for name in chosen]
    return 0 if all(agree) else 1


def parse_options():
    parser = argparse.ArgumentParser(description=__doc__.splitlines()[0])
    parser.add_argument("setup", nargs="*", help="setups to validate")
    parser.add_argument("--all", action="store_true", help="validate all setups")
    parser.add_argument(
        "--short", action="store_true", help="validate two setups in about a minute"
    )
    parser.add_argument("--list", action="store_true", help="list the setups")
    parser.add_argument(
        "--seconds",
        type=float,
        help="duration of the measurement [default: that of the scenario]",
    )
    parser.add_argument(
        "--out", type=pathlib.Path, help="write tables to a folder per setup in OUT"
    )
    parser.add_argument(
        "--edgelag",
        default=HERE.parent.parent / "target/release/edgelag",
        help="the edgelag program",
    )

    options = parser.parse_args()

    if not (options.setup or options.all or options.short or options.list):
        parser.error("name a setup, or use --all, --short or --list")
    if unknown := set(options.setup) - set(names()):
        parser.error(f"unknown setup: {', '.join(unknown)}; --list shows all")
    return options


def names():
    return sorted(path.stem for path in SETUPS.glob("*.toml"))


def scenario_path(name):
    return SETUPS / f"{name}.toml"


def load_scenario(name):
    return scenarios.load(scenario_path(name))


def load_setup(name):
    """The subclass of `Setup` in NAME.py. Variants such as `NAME-cut` can omit their file."""
    while not (SETUPS / f"{name}.py").exists() and "-" in name:
        name = name.rpartition("-")[0]

    spec = importlib.util.spec_from_file_location(name, SETUPS / f"{name}.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)

    for item in vars(module).values():
        if isinstance(item, type) and issubclass(item, Setup) and item.__module__ == name:
            return item
    raise Refused(f"{name}.py has no subclass of Setup")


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
    """Measures and predicts one setup, by default for its duration. Returns the report."""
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
    """Starts the programs of a setup, measures one run, and ends them."""
    with Processes(scenario_path(name), seed) as processes:
        setup = load_setup(name)(load_scenario(name), processes)
        return clock.run(measure(setup, duration))


def compare(name, measured, edgelag, confidence):
    """Predicts a setup with its measured service times, and returns the report."""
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
