"""Tests that the testbed interprets edgelag's exports the same way edgelag does."""

import os
import pathlib
import unittest

from testbed import prediction
from testbed.traffic import CacheMetric
from validate import SETUPS

ROOT = pathlib.Path(__file__).resolve().parents[3]
EDGELAG = pathlib.Path(os.environ.get("EDGELAG", ROOT / "target/release/edgelag"))


class Prediction(unittest.TestCase):
    def assert_matches_edgelag(self, name, settings):
        """Checks each read's verdict against edgelag's. `settings` must cause session anomalies."""
        scenario = SETUPS / f"{name}.toml"
        settings = {"duration": "20s", "client.readers.sessions.users": "5", **settings}

        log = prediction.trial(EDGELAG, scenario, settings, 3)
        reads = [operation for operation in log.operations if operation.kind == "read"]
        self.assertGreater(sum(read.overdue is not None for read in reads), 100)
        self.assertGreater(sum(bool(read.violated) for read in reads), 10)

        history = prediction.export(EDGELAG, scenario, settings, 3, "return", "--verdicts")
        rows = [row for row in history if row["op"] == "read"]
        for read, row in zip(reads, rows, strict=True):
            self.assertAlmostEqual(read.overdue or 0, int(row["stale_by_ns"] or 0) / 1e9, places=8)
            self.assertEqual(read.violated, frozenset(row["violations"].split()))

    def test_read_verdicts_match_edgelag(self):
        own_writes = {"client.readers.writes": "40/s"}
        non_monotonic = {"namespace.pages.cache.edge.sub_caches": "2"}

        self.assert_matches_edgelag("redis-replica", own_writes)
        self.assert_matches_edgelag("nginx-ttl", non_monotonic)
        self.assert_matches_edgelag("nginx-negative", non_monotonic)

    def test_writes_to_lost_leader_get_no_response(self):
        scenario = SETUPS / "etcd-cut.toml"
        log = prediction.trial(EDGELAG, scenario, {}, 0)
        unanswered = [operation for operation in log.operations if not operation.answered]
        self.assertEqual({operation.kind for operation in unanswered}, {"write"})
        self.assertTrue(any(operation.end is None for operation in unanswered))

    def test_partition_loses_writes(self):
        # Half of the 80 writes/s go to the old primary for 15 + 3 s, so 720 are lost. The other
        # half fail for 7 s, which leaves 2,920 commits in total.
        scenario = SETUPS / "redis-sentinel.toml"
        for log in prediction.trials(EDGELAG, scenario, {}, 2):
            self.assertAlmostEqual(log.lost_writes, 0.247, delta=0.05)

    def test_traffic_matches_ttl_model(self):
        # Each of the 200 entries gets 2 reads/s and lives for 5.63 s. Without coalescing, a 6.17 s
        # cycle has one initial miss, 0.08 more misses during the fetch, and about 11.26 hits.
        scenario = SETUPS / "nginx-ttl.toml"
        for values in prediction.traffic(EDGELAG, scenario, {}, 2):
            self.assertAlmostEqual(
                values[CacheMetric("hit_ratio", "*")], 11.26 / 12.34, delta=0.003
            )
            self.assertAlmostEqual(
                values[CacheMetric("origin_requests", "*")], 200 * 1.08 / 6.17, delta=0.7
            )
