#!/usr/bin/env python3
"""Checks edgelag's predictions against real stores and caches running on this machine.

    tools/validation/validate.py redis-replica

See README.md for the methodology and how to add a setup.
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
# The setups that `--short` runs, with their durations in seconds.
SHORT = {"redis-replica": 20, "nginx-ttl": 40}
# Run counts for setups that need repeating, with fresh processes each time. A run has a single
# fault with a random outcome, so it provides only one sample.
RUNS = {
    "etcd-five-killed": 30,
    "nginx-origin-errors": 10,
    "redis-cluster": 10,
    "redis-sentinel": 10,
    "redis-sentinel-fenced": 10,
}
# Setups that also validate the hit ratio and origin request rate.
WITH_TRAFFIC = {"caffeine-refresh", "caffeine-sliding", "nginx-origin-errors"}


class UsageError(Exception):
    """The setup is invalid or can't run with the given options."""


def main():
    options = parse_options()
    if options.list:
        for name in names():
            print(f"{name:32}{load_scenario(name)['title']}")
        return 0

    if options.short:
        results = [passes_short_check(name, options, duration) for name, duration in SHORT.items()]
    else:
        setups = names() if options.all else options.setup
        results = [validate(name, options, options.seconds).agrees for name in setups]
    return 0 if all(results) else 1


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
    """Loads the `Setup` subclass from NAME.py. A variant like `NAME-cut` falls back to NAME.py."""
    while not (SETUPS / f"{name}.py").exists() and "-" in name:
        name = name.rpartition("-")[0]

    spec = importlib.util.spec_from_file_location(name, SETUPS / f"{name}.py")
    module = importlib.util.module_from_spec(spec)
    spec.loader.exec_module(module)

    for item in vars(module).values():
        if isinstance(item, type) and issubclass(item, Setup) and item.__module__ == name:
            return item
    raise UsageError(f"{name}.py has no subclass of Setup")


def passes_short_check(name, options, duration):
    """Runs a short validation. Returns true if it agrees or the machine was too busy to tell.

    One retry makes false positives unlikely: a correct metric falls outside its interval once in
    1,000 runs, and the machine is rarely busy both times.
    """
    for seed in (1, 2):
        result = validate(name, options, duration, confidence=0.999, seed=seed)
        if result.agrees:
            return True

    if result.was_disturbed:
        print(f"inconclusive: the machine was too busy to measure {name}")
    return result.was_disturbed


def validate(name, options, duration=None, confidence=0.99, seed=1):
    """Measures and simulates a setup, returning a report. `duration` overrides the scenario's."""
    scenario = load_scenario(name)
    if duration and "fault" in scenario:
        raise UsageError(f"{name} has faults at fixed times, so it needs its whole duration")
    duration = duration or scenarios.duration_seconds(scenario)
    if duration <= scenarios.warmup_seconds(scenario):
        raise UsageError(f"{name} needs more than its warm-up of {scenario['warmup']}")

    with precise_timers() as priority:
        runs = [measure_once(name, duration, seed + run) for run in range(RUNS.get(name, 1))]
    measured = Series(runs, duration, priority)

    result = compare(name, measured, options.edgelag, confidence)
    result.print()
    if options.out:
        result.write(options.out / name)
    return result


def measure_once(name, duration, seed):
    """Measures one run on a fresh set of processes."""
    with Processes(scenario_path(name), seed) as processes:
        setup = load_setup(name)(load_scenario(name), processes)
        return clock.run(measure(setup, duration))


def compare(name, measured, edgelag, confidence):
    """Simulates a setup with its measured service times and returns the comparison report."""
    scenario = load_scenario(name)
    path = scenario_path(name)
    settings = {**measured.runs[0].services, "duration": f"{measured.duration}s"}
    trials = max(GROUPS, len(measured.runs))

    if has_flows(scenario):
        predicted = prediction.flows(edgelag, path, settings, trials)
        return report.from_flows(scenario, predicted, measured, confidence)

    predicted = prediction.trials(edgelag, path, settings, trials)
    traffic = None
    if name in WITH_TRAFFIC:
        traffic = prediction.traffic(edgelag, path, settings, trials)
    return report.from_operations(scenario, predicted, measured, confidence, traffic)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except (UsageError, MissingProgram) as error:
        print(error, file=sys.stderr)
        sys.exit(2)
