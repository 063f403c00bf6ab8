"""Tests `edgelag.run` and its result tables.

Expected values come from the CLI's own output and the test inputs.
"""

import json
import math
import os
import pickle
import signal
import subprocess
import sys
import threading
import tomllib
from datetime import timedelta
from pathlib import Path

import edgelag
import numpy
import pandas
import polars
from common import PROGRAM, ROOT, TTL, InFolder, wait_until
from edgelag._toml import to_toml

SINGLE_CASE = {"sweep": {}, "trials": 2}
# Without an objective, every case runs the full trial count.
NO_OBJECTIVE = {"maximize": None}
ENDLESS = {"duration": "10h", "trials": 1000}


class Commands(InFolder):
    def test_summary_matches_json_output(self):
        results = edgelag.run("plan.toml", set=SINGLE_CASE)
        command = [PROGRAM, "run", "plan.toml", "--set=sweep={}", "--trials=2", "--format=json"]
        expected = json.loads(subprocess.run(command, capture_output=True).stdout)

        self.assertEqual(results.headline.splitlines(), expected["summary"])
        for row, estimate in zip(results.summary.rows(), expected["estimates"], strict=True):
            for name, value in estimate.items():
                if value is None:
                    self.assertTrue(math.isnan(row[name]))
                elif name in ("value", "ci_lo", "ci_hi"):
                    # CSV values are rounded to 9 significant digits.
                    self.assertTrue(math.isclose(row[name], value, rel_tol=1e-8), (row, name))
                else:
                    self.assertEqual(row[name], value)

    def test_pandas_and_polars_accept_all_tables(self):
        """Interval columns must stay numeric even though a single trial leaves most cells empty."""
        with self.assertWarnsRegex(edgelag.ScenarioWarning, "one trial"):
            results = edgelag.run("plan.toml", set={**NO_OBJECTIVE, "trials": 1})

        for name in results.tables:
            table = getattr(results, name)
            shape = (len(table.rows()), len(table))
            self.assertEqual(pandas.DataFrame(table).shape, shape)
            self.assertEqual(polars.DataFrame(table).shape, shape)
            self.assertLess(len(repr(table).splitlines()), 13)

        stale_rates = results.summary.where(metric="stale_rate")
        schema = polars.DataFrame(stale_rates).schema
        expected = {
            "unit": polars.String,
            "n": polars.Int64,
            "ci_lo": polars.Float64,
            TTL: polars.Float64,
        }
        self.assertEqual({name: schema[name] for name in expected}, expected)
        self.assertEqual(pandas.DataFrame(results.summary).ci_lo.dtype, float)
        self.assertEqual(results.thresholds["unit"], ["1"] * 4)

    def test_swept_keys_are_columns_in_base_units(self):
        values = {
            TTL: [timedelta(milliseconds=500), "1min"],
            "namespace.kv.keys.count": numpy.array([2, 3]),
        }
        results = edgelag.run("plan.toml", vary=values, set={"trials": 2})

        for table in (results.summary, results.thresholds, results.latency):
            points = dict(zip(table["case"], zip(table[TTL], table["namespace.kv.keys.count"])))
            self.assertEqual(list(points.values()), [(0.5, 2), (0.5, 3), (60, 2), (60, 3)])
            self.assertEqual(points["ttl=1min count=2"], (60, 2))

    def test_trial_mean_matches_summary(self):
        """Trials have equal durations, so overall throughput is the mean per-trial throughput."""
        results = edgelag.run("plan.toml", set={"trials": 3}, each_trial=True)
        filters = {"metric": "throughput", "op": "read", "location": "*"}
        trials = pandas.DataFrame(results.trials.where(**filters))
        summary = results.summary.where(**filters)
        self.assertEqual((trials.trial.dtype, list(trials.trial)), (int, [0, 1, 2] * 4))
        numpy.testing.assert_allclose(trials.groupby(TTL).value.mean(), summary["value"], rtol=1e-7)

    def test_failed_threshold_does_not_raise(self):
        results = edgelag.run(
            "plan.toml", set={**SINGLE_CASE, **NO_OBJECTIVE}, require="write.p50 < 1ms"
        )
        # The scenario's own threshold comes first.
        self.assertEqual((results.exit_code, results.thresholds["status"][1:]), (1, ["fail"]))
        self.assertEqual(results.outcome, "fail")

    def test_minimize_selects_best_ttl(self):
        results = edgelag.run("plan.toml", vary={"ttl": ["4s", "100ms"]}, minimize="stale_rate")
        self.assertEqual((results.exit_code, results.best[TTL]), (0, 0.1))

    def test_regions_apply_to_all_systems(self):
        results = edgelag.run(
            "plan.toml",
            on=["etcd", "zookeeper"],
            regions=["FRA", "SIN", "SYD"],
            set=SINGLE_CASE | NO_OBJECTIVE,
        )
        for variant in results.manifest["variants"]:
            namespace = tomllib.loads(variant["resolved"])["namespace"]["kv"]
            self.assertEqual(namespace["replicas"], ["FRA", "SIN", "SYD"])

    def test_numeric_names_stay_strings(self):
        for name in ("2024.toml", "-1.toml"):
            Path(name).write_text(Path("plan.toml").read_text())
        comparison = edgelag.run("2024.toml", "-1.toml", set=SINGLE_CASE).comparison
        self.assertEqual((set(comparison["a"]), set(comparison["b"])), ({"2024"}, {"-1"}))

    def test_errors_include_diagnostics(self):
        with self.assertRaisesRegex(
            edgelag.InputError, "(?s)^the scenario has no key `trails`.*did you mean `trials`"
        ):
            edgelag.run("plan.toml", set={"trails": 2})
        with self.assertRaisesRegex(edgelag.Error, "plan.toml/results"):
            edgelag.run("plan.toml", out="plan.toml/results")

        results = edgelag.run("plan.toml", set=SINGLE_CASE)
        with self.assertRaisesRegex(AttributeError, "each_trial=True"):
            results.trials
        with self.assertRaisesRegex(KeyError, "stale_rate"):
            results.summary.where(metric="stale")
        with self.assertRaisesRegex(AttributeError, "use summary.where"):
            results.sweep

    def test_warnings_point_to_caller(self):
        with self.assertWarnsRegex(edgelag.ScenarioWarning, "one trial") as caught:
            edgelag.run(ROOT / "scenarios/quickstart.toml", set={"trials": 1})
        self.assertEqual(caught.filename, __file__)

    def test_results_survive_directory_overwrite(self):
        first = edgelag.run("plan.toml", set=SINGLE_CASE, out="results")
        files = edgelag.load("results").files
        second = edgelag.run("plan.toml", set={**SINGLE_CASE, "seed": 4}, out="results")
        self.assertEqual(pickle.loads(pickle.dumps(first)).files, files)
        self.assertNotEqual(first.summary["value"], second.summary["value"])

    def test_interrupt_stops_child(self):
        """Interrupts a run that would otherwise take hours.

        A second run then reuses the directory, proving that the first released its lock.
        """

        def interrupt():
            try:
                wait_until(Path("results/trials.edgelag").exists)
            finally:
                os.kill(os.getpid(), signal.SIGINT)

        # Shells start background jobs with SIGINT ignored.
        previous = signal.signal(signal.SIGINT, signal.default_int_handler)
        self.addCleanup(signal.signal, signal.SIGINT, previous)
        threading.Thread(target=interrupt).start()
        with self.assertRaises(KeyboardInterrupt):
            edgelag.run("plan.toml", set=ENDLESS, out="results", threads=1)
        self.assertIn("summary", edgelag.run("plan.toml", out="results").tables)

    def test_child_exits_with_parent(self):
        """An hours-long run must stop even if Python dies without running any cleanup code."""
        script = f"import edgelag; edgelag.run('plan.toml', set={ENDLESS}, out='results')"
        lock = Path("results/.edgelag.lock")

        for signum in (signal.SIGTERM, signal.SIGKILL):
            with subprocess.Popen([sys.executable, "-c", script]) as python:
                wait_until(lock.exists)
                python.send_signal(signum)
                wait_until(lambda: not lock.exists())

    def test_toml_serialization(self):
        for value in [
            'a"\\\n\x7f\x00é😀',
            True,
            -3,
            1e-9,
            math.inf,
            [1, ["a"]],
            {"a.b": {"c": []}},
        ]:
            self.assertEqual(tomllib.loads(f"x = {to_toml(value)}")["x"], value)

        durations = pandas.to_timedelta([1, 0.25], unit="s")
        for value in (
            durations,
            durations.to_numpy().astype("timedelta64[ns]"),
            pandas.Series(durations),
        ):
            self.assertEqual(to_toml(value), '["1s", "250ms"]')

        self.assertEqual(to_toml([numpy.int8(1), numpy.True_, None]), '[1, true, "off"]')
        self.assertRaises(TypeError, to_toml, {1, 2})
