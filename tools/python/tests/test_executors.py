"""Injects executor faults and checks that the output still matches a single-process run."""

import shutil
import subprocess
from concurrent.futures import Future, ProcessPoolExecutor
from pathlib import Path

import edgelag
from common import PROGRAM, ROOT, InFolder

NO_OBJECTIVE = "--set=maximize=off"
# Use adaptive trial counts. The short TTLs land near the threshold, so they need more trials.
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


class FaultyExecutor:
    """A synchronous executor that passes each result through `transform(task_number, result)`.

    If `transform` returns None, the future never completes.
    """

    def __init__(self, transform=lambda number, result: result):
        self.transform = transform
        self.trials = []

    def submit(self, function, *args):
        future = Future()
        self.trials.append(args[1])
        try:
            result = self.transform(len(self.trials), function(*args))
            if result is not None:
                future.set_result(result)
        except ConnectionError as error:
            future.set_exception(error)
        return future


def inject_fault(number, result):
    """Injects faults into tasks 1 to 6: crash, kill, duplicate, bit flip, hang, and no output."""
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
            corrupted = bytearray(output)
            corrupted[middle] ^= 1
            return code, bytes(corrupted), message
        case 5:
            return None
        case 6:
            return code, b"", message
    return result


def die(*_):
    raise ConnectionError("the worker has died")


class Executors(InFolder):
    def test_tolerates_worker_faults(self):
        for objective in ("off", "hit_ratio"):
            executor = FaultyExecutor(inject_fault)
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

    def test_runs_multiple_systems(self):
        options = ["--on=cdn-purge,dns", "--set=sweep={}", "--vary=edge.ttl=1s,2s", "--trials=2"]
        edgelag.run("plan.toml", options=options, executor=FaultyExecutor(), tasks=2, out="results")
        self.assert_same_as_program("results", "run", "plan.toml", *options)

    def test_runs_search(self):
        options = ["--set=sweep={}", "--maximize=ttl", "--trials=4"]
        results = edgelag.run(
            "plan.toml", options=options, executor=FaultyExecutor(), out="results"
        )
        self.assertEqual(results.chosen, [f"ttl={results.solved[0]['text']}"])
        self.assert_same_as_program("results", "run", "plan.toml", *options)

    def test_resumes_placement_search(self):
        Path("place.toml").write_text(PLACEMENT)
        first = FaultyExecutor(lambda number, result: result if number <= 3 else die())
        with self.assertRaisesRegex(edgelag.Error, "the worker has died"):
            edgelag.run("place.toml", executor=first, tasks=1, out="results")

        retry = FaultyExecutor()
        results = edgelag.run("place.toml", executor=retry, tasks=1, out="results")
        self.assert_same_as_program("results", "run", "place.toml")

        # The search screens 400 placements, and no trial runs twice.
        finalists = sum(case["trials"] for case in results.manifest["cases"])
        self.assertEqual(sum(map(len, first.trials[:3] + retry.trials)), 400 + finalists)

    def test_runs_no_extra_trials(self):
        executor = FaultyExecutor()
        results = edgelag.run("plan.toml", options=ROUNDS, executor=executor, tasks=1)
        self.assertGreater(len(executor.trials), 1)

        trials = [case["trials"] for case in results.manifest["cases"]]
        self.assertEqual(sum(map(len, executor.trials)), sum(trials))
        self.assertLess(min(trials), max(trials))

    def test_runs_rounds_on_process_pool(self):
        with ProcessPoolExecutor(2) as executor:
            results = edgelag.run(
                "plan.toml", options=ROUNDS, executor=executor, tasks=2, out="results"
            )
        self.assertGreater(max(results.summary["trials"]), 10)
        self.assert_same_as_program("results", "run", "plan.toml", *ROUNDS)

    def test_limits_retries_and_resumes(self):
        executor = FaultyExecutor(lambda number, result: result if number == 1 else die())
        with self.assertRaisesRegex(edgelag.Error, "failed 5 times.*the worker has died"):
            edgelag.run(
                "plan.toml", options=[NO_OBJECTIVE], executor=executor, tasks=2, out="results"
            )
        self.assertEqual(len(executor.trials), 1 + 5)

        retry = FaultyExecutor()
        edgelag.run("plan.toml", options=[NO_OBJECTIVE], executor=retry, tasks=1, out="results")
        self.assertEqual(retry.trials, [executor.trials[1]])
        self.assert_same_as_program("results", "run", "plan.toml", NO_OBJECTIVE)

    def test_fails_on_invalid_or_missing_responses(self):
        for result, message in [
            ((0, b"noise", ""), "none of the requested trials"),
            (None, "no worker has answered"),
        ]:
            with self.assertRaisesRegex(edgelag.Error, message):
                edgelag.run(
                    "plan.toml", executor=FaultyExecutor(lambda *_: result), tasks=1, timeout=0.01
                )

    def test_tasks_are_self_contained_and_validated(self):
        for name in ("trace-replay.toml", "trace-replay.csv"):
            shutil.copy(ROOT / "scenarios" / name, name)
        Path("elsewhere").mkdir()

        def worker(task):
            process = subprocess.run(
                [PROGRAM, "worker"], input=task, cwd="elsewhere", capture_output=True
            )
            return process.returncode, process.stdout, process.stderr.decode()

        class IsolatedExecutor:
            def submit(self, _, plan, trials, *rest):
                self.plan = plan
                future = Future()
                future.set_result(worker(" ".join(trials).encode() + b"\n" + plan))
                return future

        executor = IsolatedExecutor()
        edgelag.run(
            "trace-replay.toml", set={"trials": 1}, executor=executor, tasks=1, out="results"
        )
        self.assert_same_as_program("results", "run", "trace-replay.toml", "--set=trials=1")

        plan = executor.plan
        tampered_plan = plan.replace(b"trials=1", b"trials=2")
        for task in (
            b"",
            b"0:0\n",
            b"9:0\n" + plan,
            b"0:1\n" + plan,
            b"0:0\n" + plan[:-5],
            b"0:0\n" + tampered_plan,
        ):
            self.assertEqual(worker(task)[:2], (2, b""), task[:8])
