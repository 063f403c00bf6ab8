"""Tests hit ratios, origin request rates, and Caffeine settings against hand-computed values."""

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
    """Constructs a setup without starting its processes."""
    processes = types.SimpleNamespace(scenario=validate.SETUPS / f"{name}.toml", seed=1)
    return validate.load_setup(name)(validate.load_scenario(name), processes)


class CacheMetrics(unittest.TestCase):
    def test_batches_exclude_warmup(self):
        hits, requests = CacheMetric("hit_ratio", "*"), CacheMetric("origin_requests", "*")
        self.assertEqual(
            TRAFFIC.batches(QUIET, 30, 2), [{hits: 0.5, requests: 0.1}, {hits: 1, requests: 0.5}]
        )

    def test_splits_origin_requests_by_phase(self):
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

    def test_single_run_uses_trial_variance(self):
        # The standard deviation across trials is 1.054, so the allowed difference is
        # 3.25 * 1.054 * sqrt(1.1) = 3.59 requests/s.
        during = CacheMetric("origin_requests", "during")
        predicted = [{during: rate} for rate in [79, 81] * 5]
        for rate, verdict in [(83.5, "agrees"), (83.7, "DIFFERS"), (0, "DIFFERS")]:
            [row] = traffic_rows(predicted, [{during: rate}], 0.99)
            name, unit, prediction, *_, allowed, actual = cells(row)
            self.assertEqual(
                (name, unit, prediction), ("origin requests during the fault", "/s", "80.00")
            )
            self.assertEqual((allowed, actual), ("3.59", verdict))


class Setups(unittest.TestCase):
    def test_origin_fails_only_during_fault(self):
        nginx = setup("nginx-origin-errors")
        for time, fails in [(63.9, False), (64, True), (93.9, True), (94, False)]:
            nginx.now = lambda: time
            self.assertEqual(nginx.origin_fails(), fails)

    def test_origin_serves_probe_text(self):
        nginx = setup("nginx-ttl")
        nginx.traffic = Traffic()
        nginx.deleted = set()
        nginx.versions = {"/probe": "first"}
        self.assertEqual(nginx.page("/probe"), Response(200, b"first"))

    def test_caffeine_refresh_is_relative_to_load(self):
        rules = setup("caffeine-refresh").rules({"ttl": "1min", "refresh_ahead": "5s"})
        self.assertEqual(
            list(rules), ["initialCapacity=100", "expireAfterWrite=60s", "refreshAfterWrite=55s"]
        )

    def test_caffeine_rejects_fractional_seconds(self):
        with self.assertRaisesRegex(ValueError, "Caffeine needs whole seconds, not 1.5s"):
            list(setup("caffeine-sliding").rules({"sliding_ttl": "1.5s"}))
