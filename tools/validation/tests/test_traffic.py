"""Hits and requests to the origin, and the rules that Caffeine gets.

Expected values are counted by hand.
"""

import types
import unittest

import validate
from testbed.comparison import traffic_rows
from testbed.http import Response
from testbed.report import cells
from testbed.traffic import CacheMetric, Traffic

QUIET = {"warmup": "10s"}
FAILING = {"warmup": "10s", "fault": {"errors": {"start": "20s", "for": "2s"}}}
TRAFFIC = Traffic(
    lookups=[(5, False), (10, True), (15, False), (20, True), (29, True), (30, False)],
    origin_requests=[-1, 5, 15, 20, 20.5, 21, 22, 29, 30],
)


def setup(name):
    """A setup whose programs have not started."""
    processes = types.SimpleNamespace(scenario=validate.SETUPS / f"{name}.toml", seed=1)
    return validate.load_setup(name)(validate.load_scenario(name), processes)


class CacheMetrics(unittest.TestCase):
    def test_batches_begin_after_the_warm_up(self):
        hits, requests = CacheMetric("hit_ratio", "*"), CacheMetric("origin_requests", "*")
        self.assertEqual(
            TRAFFIC.batches(QUIET, 30, 2), [{hits: 0.5, requests: 0.1}, {hits: 1, requests: 0.5}]
        )

    def test_a_fault_divides_the_requests(self):
        self.assertEqual(
            TRAFFIC.batches(FAILING, 30, 1),
            [
                {
                    CacheMetric("hit_ratio", "*"): 0.75,
                    CacheMetric("origin_requests", "before"): 0.1,
                    CacheMetric("origin_requests", "during"): 1.5,
                    CacheMetric("origin_requests", "after"): 0.25,
                }
            ],
        )

    def test_a_single_run_may_vary_as_much_as_a_trial(self):
        # Trials have a standard deviation of 1.054, so 3.25 * 1.054 * sqrt(1.1) = 3.59 requests a
        # second are allowed.
        during = CacheMetric("origin_requests", "during")
        predicted = [{during: rate} for rate in [79, 81] * 5]
        for rate, verdict in [(83.5, "agrees"), (83.7, "DIFFERS"), (0, "DIFFERS")]:
            [row] = traffic_rows(predicted, [{during: rate}], 0.99)
            name, unit, prediction, *_, allowed, found = cells(row)
            self.assertEqual(
                (name, unit, prediction), ("origin requests during the fault", "/s", "80.00")
            )
            self.assertEqual((allowed, found), ("3.59", verdict))


class Setups(unittest.TestCase):
    def test_the_origin_fails_only_during_its_fault(self):
        nginx = setup("nginx-origin-errors")
        for time, fails in [(63.9, False), (64, True), (93.9, True), (94, False)]:
            nginx.now = lambda: time
            self.assertEqual(nginx.origin_fails(), fails)

    def test_the_origin_serves_any_text_that_a_probe_has_written(self):
        nginx = setup("nginx-ttl")
        nginx.traffic = Traffic()
        nginx.deleted = set()
        nginx.versions = {"/probe": "first"}
        self.assertEqual(nginx.page("/probe"), Response(200, b"first"))

    def test_caffeine_counts_refreshes_from_the_load(self):
        rules = setup("caffeine-refresh").rules({"ttl": "1min", "refresh_ahead": "5s"})
        self.assertEqual(
            list(rules), ["initialCapacity=100", "expireAfterWrite=60s", "refreshAfterWrite=55s"]
        )

    def test_caffeine_refuses_fractions_of_seconds(self):
        with self.assertRaisesRegex(ValueError, "Caffeine needs whole seconds, not 1.5s"):
            list(setup("caffeine-sliding").rules({"sliding_ttl": "1.5s"}))
