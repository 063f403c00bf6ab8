"""Executors that misbehave. The expected bytes are those of one process."""

import shutil
import subprocess
from concurrent.futures import Future, ProcessPoolExecutor
from pathlib import Path

import edgelag
from common import PROGRAM, ROOT, InFolder

ALL = "--set=maximize=off"
# edgelag chooses the number of trials. The short TTLs come close to the limit, and so need more.
ROUNDS = ["--set=trials=off", "--effort=0.01", "--require=stale_rate < 6%"]
PLACEMENT = """
minimize = "read.mean"
duration = "5s"
trials = 2
client.users = { at = ["GRU", "SYD"], reads = "10/s" }
[namespace.kv]
keys = 10
replicas = { choose = 3, from = "aws" }
replication = "multi-primary"
"""


class Unreliable:
    """Runs each task at once, and passes its number and its result through `change`.

    If that returns None, the task never answers.
    """

    def __init__(self, change=lambda number, result: result):
        self.change = change
        self.trials = []

    def submit(self, function, *args):
        future = Future()
        self.trials.append(args[1])
        try:
            result = self.change(len(self.trials), function(*args))
            if result is not None:
                future.set_result(result)
        except ConnectionError as error:
            future.set_exception(error)
        return future


def misbehave(number, result):
    """The first six tasks die, are killed, repeat, damage their output, hang, and say nothing."""
    code, output, message = result
    middle = len(output) // 2
    match number:
        case 1:
            raise ConnectionError("the worker has died")
        case 2:
            return -9, output[:middle], ""
        case 3:
            return code, output + output, message
        case 4:
            damaged = bytearray(output)
            damaged[middle] ^= 1
            return code, bytes(damaged), message
        case 5:
            return None
        case 6:
            return code, b"", message
    return result


def die(*_):
    raise ConnectionError("the worker has died")


class Executors(InFolder):
    def test_workers_die_repeat_damage_and_hang(self):
        for objective in ("off", "hit_ratio"):
            executor = Unreliable(misbehave)
            setting = f'--set=maximize="{objective}"'
            edgelag.run(
                "plan.toml",
                options=[setting],
                executor=executor,
                tasks=6,
                timeout=0.05,
                out=objective,
            )
            self.assertGreater(len(executor.trials), 6)
            self.assert_same_as_program(objective, "run", "plan.toml", setting)

    def test_systems_run_on_an_executor(self):
        options = ["--on=cdn-purge,dns", "--set=sweep={}", "--vary=edge.ttl=1s,2s", "--trials=2"]
        edgelag.run("plan.toml", options=options, executor=Unreliable(), tasks=2, out="results")
        self.assert_same_as_program("results", "run", "plan.toml", *options)

    def test_a_search_runs_on_an_executor(self):
        options = ["--set=sweep={}", "--maximize=ttl", "--trials=4"]
        results = edgelag.run("plan.toml", options=options, executor=Unreliable(), out="results")
        self.assertEqual(results.chosen, [f"ttl={results.solved[0]['text']}"])
        self.assert_same_as_program("results", "run", "plan.toml", *options)

    def test_a_placement_search_runs_on_an_executor_and_resumes(self):
        Path("place.toml").write_text(PLACEMENT)
        first = Unreliable(lambda number, result: result if number <= 3 else die())
        with self.assertRaisesRegex(edgelag.Error, "the worker has died"):
            edgelag.run("place.toml", executor=first, tasks=1, out="results")

        again = Unreliable()
        results = edgelag.run("place.toml", executor=again, tasks=1, out="results")
        self.assert_same_as_program("results", "run", "place.toml")

        # The search screens 400 placements, and no trial runs twice.
        finalists = sum(case["trials"] for case in results.manifest["cases"])
        self.assertEqual(sum(map(len, first.trials[:3] + again.trials)), 400 + finalists)

    def test_an_executor_runs_only_the_trials_of_the_rounds(self):
        executor = Unreliable()
        results = edgelag.run("plan.toml", options=ROUNDS, executor=executor, tasks=1)
        self.assertGreater(len(executor.trials), 1)

        trials = [case["trials"] for case in results.manifest["cases"]]
        self.assertEqual(sum(map(len, executor.trials)), sum(trials))
        self.assertLess(min(trials), max(trials))

    def test_rounds_run_on_processes(self):
        with ProcessPoolExecutor(2) as executor:
            results = edgelag.run(
                "plan.toml", options=ROUNDS, executor=executor, tasks=2, out="results"
            )
        self.assertGreater(max(results.summary["trials"]), 10)
        self.assert_same_as_program("results", "run", "plan.toml", *ROUNDS)

    def test_attempts_are_bounded_and_the_call_resumes(self):
        executor = Unreliable(lambda number, result: result if number == 1 else die())
        with self.assertRaisesRegex(edgelag.Error, "failed 5 times.*the worker has died"):
            edgelag.run("plan.toml", options=[ALL], executor=executor, tasks=2, out="results")
        self.assertEqual(len(executor.trials), 1 + 5)

        again = Unreliable()
        edgelag.run("plan.toml", options=[ALL], executor=again, tasks=1, out="results")
        self.assertEqual(again.trials, [executor.trials[1]])
        self.assert_same_as_program("results", "run", "plan.toml", ALL)

    def test_useless_answers_end_the_run(self):
        for result, message in [
            ((0, b"noise", ""), "none of the requested trials"),
            (None, "no worker has answered"),
        ]:
            with self.assertRaisesRegex(edgelag.Error, message):
                edgelag.run(
                    "plan.toml", executor=Unreliable(lambda *_: result), tasks=1, timeout=0.01
                )

    def test_a_task_contains_its_files_and_is_checked(self):
        for name in ("trace-replay.toml", "trace-replay.csv"):
            shutil.copy(ROOT / "scenarios" / name, name)
        Path("elsewhere").mkdir()

        def worker(task):
            ran = subprocess.run(
                [PROGRAM, "worker"], input=task, cwd="elsewhere", capture_output=True
            )
            return ran.returncode, ran.stdout, ran.stderr.decode()

        class Elsewhere:
            def submit(self, _, plan, trials, *rest):
                self.plan = plan
                future = Future()
                future.set_result(worker(" ".join(trials).encode() + b"\n" + plan))
                return future

        executor = Elsewhere()
        edgelag.run(
            "trace-replay.toml", set={"trials": 1}, executor=executor, tasks=1, out="results"
        )
        self.assert_same_as_program("results", "run", "trace-replay.toml", "--set=trials=1")

        plan = executor.plan
        other = plan.replace(b"trials=1", b"trials=2")
        for task in (
            b"",
            b"0:0\n",
            b"9:0\n" + plan,
            b"0:1\n" + plan,
            b"0:0\n" + plan[:-5],
            b"0:0\n" + other,
        ):
            self.assertEqual(worker(task)[:2], (2, b""), task[:8])
