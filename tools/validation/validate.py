#!/usr/bin/env python3
"""Compares predictions of edgelag with measurements of real stores and caches on this machine.

    tools/validation/validate.py redis-replica

README.md explains the method, and how to add an arrangement.
"""

import argparse
import importlib.util
import pathlib
import sys

import tomllib
from testbed import clock, prediction, report
from testbed.arrangement import Arrangement
from testbed.estimates import GROUPS
from testbed.flows import has_flows
from testbed.measurement import measure
from testbed.priority import precise_timers
from testbed.processes import MissingProgram, Processes
from testbed.units import seconds

HERE = pathlib.Path(__file__).resolve().parent
ARRANGEMENTS = HERE / "arrangements"
# Arrangements and their durations in seconds for a short check.
SHORT = {"redis-replica": 20, "nginx-ttl": 40}
# Arrangements that are measured several times, each time with new programs: a run has only one fault, and what
# happens in it is random.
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
        help="duration of the measurement [default: horizon of the scenario]",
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


def load_scenario(name):
    with open(ARRANGEMENTS / f"{name}.toml", "rb") as file:
        return tomllib.load(file)


def load_arrangement(name):
    """The subclass of `Arrangement` in NAME.py. Variants such as `NAME-cut` can omit their file."""
    while not (ARRANGEMENTS / f"{name}.py").exists() and "-" in name:
        name = name.rpartition("-")[0]
    spec = importlib.util.spec_from_file_location(name, ARRANGEMENTS / f"{name}.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)
    return next(
        item
        for item in vars(module).values()
        if isinstance(item, type) and issubclass(item, Arrangement) and item.__module__ == name
    )


def agrees_briefly(name, options, duration):
    """Whether a short measurement agrees, or shows nothing because the machine was too busy. The second try makes a
    wrong alarm unlikely: one of a thousand correct metrics exceeds its interval, and machines are seldom busy twice."""
    for seed in (1, 2):
        result = validate(name, options, duration, 0.999, seed)
        if result.agrees:
            return True
    if result.was_disturbed:
        print(f"inconclusive: the machine was too busy to measure {name}")
    return result.was_disturbed


def validate(name, options, duration=None, confidence=0.99, seed=1):
    """Measures and predicts one arrangement, by default until its horizon. Returns the report."""
    scenario, path = load_scenario(name), ARRANGEMENTS / f"{name}.toml"
    if duration and "fault" in scenario:
        raise Refused(f"{name} has faults at fixed times, so it needs its whole horizon")
    duration = duration or seconds(scenario["horizon"])
    if duration <= seconds(scenario.get("warmup", "0s")):
        raise Refused(f"{name} needs more than its warm-up of {scenario['warmup']}")
    with precise_timers() as priority:
        measurements = [
            measure_once(name, duration, seed + run) for run in range(RUNS.get(name, 1))
        ]
    settings = {**measurements[0].services, "horizon": f"{duration}s"}
    trials = max(GROUPS, len(measurements))
    if has_flows(scenario):
        predicted = prediction.flows(options.edgelag, path, settings, trials)
        result = report.of_flows(scenario, predicted, measurements, duration, priority, confidence)
    else:
        predicted = prediction.trials(options.edgelag, path, settings, trials)
        traffic = (
            prediction.traffic(options.edgelag, path, settings, trials)
            if name in WITH_TRAFFIC
            else None
        )
        result = report.create(
            scenario, predicted, measurements, duration, priority, confidence, traffic
        )
    result.print()
    if options.out:
        result.write(options.out / name)
    return result


def measure_once(name, duration, seed):
    """Starts the programs of an arrangement, measures one run, and ends them."""
    with Processes(ARRANGEMENTS / f"{name}.toml", seed) as processes:
        arrangement = load_arrangement(name)(load_scenario(name), processes)
        return clock.run(measure(arrangement, duration))


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (Refused, MissingProgram) as error:
        print(error, file=sys.stderr)
        sys.exit(2)
