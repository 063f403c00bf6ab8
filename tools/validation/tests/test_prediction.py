"""Operations that edgelag exports, against edgelag's own judgment of them."""

import os
import pathlib
import unittest

from testbed import prediction
from testbed.traffic import CacheMetric
from validate import SETUPS

ROOT = pathlib.Path(__file__).resolve().parents[3]
EDGELAG = pathlib.Path(os.environ.get("EDGELAG", ROOT / "target/release/edgelag"))


class Prediction(unittest.TestCase):
    def assert_checked_as_by_edgelag(self, name, settings):
        """`settings` make some reads violate a session guarantee."""
        scenario = SETUPS / f"{name}.toml"
        settings = {"duration": "20s", "client.readers.sessions.users": "5", **settings}

        log = prediction.trial(EDGELAG, scenario, settings, 3)
        reads = [operation for operation in log.operations if operation.kind == "read"]
        self.assertGreater(sum(read.overdue is not None for read in reads), 100)
        self.assertGreater(sum(bool(read.violated) for read in reads), 10)

        checked = prediction.export(EDGELAG, scenario, settings, 3, "return", "--verdicts")
        rows = [row for row in checked if row["op"] == "read"]
        for read, row in zip(reads, rows, strict=True):
            self.assertAlmostEqual(read.overdue or 0, int(row["stale_by_ns"] or 0) / 1e9, places=8)
            self.assertEqual(read.violated, frozenset(row["violations"].split()))

    def test_reads_are_checked_as_by_edgelag(self):
        own_writes = {"client.readers.writes": "40/s"}
        steps_back = {"namespace.pages.cache.edge.sub_caches": "2"}

        self.assert_checked_as_by_edgelag("redis-replica", own_writes)
        self.assert_checked_as_by_edgelag("nginx-ttl", steps_back)
        self.assert_checked_as_by_edgelag("nginx-negative", steps_back)

    def test_writes_to_a_lost_leader_have_no_answer(self):
        scenario = SETUPS / "etcd-cut.toml"
        log = prediction.trial(EDGELAG, scenario, {}, 0)
        unanswered = [operation for operation in log.operations if not operation.answered]
        self.assertEqual({operation.kind for operation in unanswered}, {"write"})
        self.assertTrue(any(operation.end is None for operation in unanswered))

    def test_lost_writes_are_those_of_the_partition(self):
        # Half of the 80 writes a second go to the old primary for 15 + 3 s: 720. The others fail
        # for 7 s, so 2,920 commit.
        scenario = SETUPS / "redis-sentinel.toml"
        for log in prediction.trials(EDGELAG, scenario, {}, 2):
            self.assertAlmostEqual(log.lost_writes, 0.247, delta=0.05)

    def test_traffic_is_that_of_a_cache_with_a_ttl(self):
        # Each of 200 entries is read twice a second and lives for 5.63 s. Without coalescing, a
        # cycle has one miss that starts it, 0.08 more during the fetch, and about 11.26 hits, in
        # 6.17 s.
        scenario = SETUPS / "nginx-ttl.toml"
        for values in prediction.traffic(EDGELAG, scenario, {}, 2):
            self.assertAlmostEqual(
                values[CacheMetric("hit_ratio", "*")], 11.26 / 12.34, delta=0.003
            )
            self.assertAlmostEqual(
                values[CacheMetric("origin_requests", "*")], 200 * 1.08 / 6.17, delta=0.7
            )
