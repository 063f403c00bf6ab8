"""Operations that edgelag exports, against edgelag's own judgement of them."""

import os
import pathlib
import unittest

from testbed import prediction
from testbed.traffic import Figure

ROOT = pathlib.Path(__file__).resolve().parents[3]
EDGELAG = pathlib.Path(os.environ.get("EDGELAG", ROOT / "target/release/edgelag"))


class Prediction(unittest.TestCase):
    def test_reads_are_judged_as_by_edgelag(self):
        own_writes = {"client.readers.mix": "{ read = 0.9, write = 0.1 }"}
        steps_back = {"namespace.pages.cache.edge.sub_caches": "2"}
        for name, cause in (
            ("redis-replica", own_writes),
            ("nginx-ttl", steps_back),
            ("nginx-negative", steps_back),
        ):
            scenario = ROOT / f"tools/validation/arrangements/{name}.toml"
            settings = {"horizon": "20s", "client.readers.sessions.users": "5", **cause}
            log = prediction.trial(EDGELAG, scenario, settings, 3)
            found = [
                (operation.overdue, operation.broken)
                for operation in log.operations
                if operation.kind == "read"
            ]
            judged = prediction.export(EDGELAG, scenario, settings, 3, "return", "--judged")
            expected = [
                (
                    int(row["overdue_ns"]) / 1e9 if row["overdue_ns"] else None,
                    frozenset(row["broken"].split()),
                )
                for row in judged
                if row["op"] == "read"
            ]
            self.assertEqual(len(found), len(expected))
            self.assertGreater(sum(overdue is not None for overdue, _ in found), 100)
            self.assertGreater(sum(bool(broken) for _, broken in found), 10)
            for (overdue, broken), (expected_overdue, expected_broken) in zip(found, expected):
                self.assertAlmostEqual(overdue or 0, expected_overdue or 0, places=8)
                self.assertEqual(broken, expected_broken)

    def test_writes_to_a_lost_leader_have_no_answer(self):
        scenario = ROOT / "tools/validation/arrangements/etcd-cut.toml"
        log = prediction.trial(EDGELAG, scenario, {}, 0)
        unanswered = [operation for operation in log.operations if not operation.answered]
        self.assertEqual({operation.kind for operation in unanswered}, {"write"})
        self.assertTrue(any(operation.end is None for operation in unanswered))

    def test_lost_writes_are_those_of_the_partition(self):
        # Half of the 80 writes a second go to the old primary for 15 s: 600. The others fail for 5 s, so 3,000 commit.
        scenario = ROOT / "tools/validation/arrangements/redis-sentinel.toml"
        for log in prediction.trials(EDGELAG, scenario, {}, 2):
            self.assertAlmostEqual(log.lost_writes, 0.2, delta=0.05)

    def test_traffic_is_that_of_a_cache_with_a_ttl(self):
        # Each of 200 entries is read twice a second and lives for 5.63 s. Without coalescing, a cycle has one miss that
        # starts it, 0.08 more during the fetch, and about 11.26 hits, in 6.17 s.
        scenario = ROOT / "tools/validation/arrangements/nginx-ttl.toml"
        for figures in prediction.traffic(EDGELAG, scenario, {}, 2):
            self.assertAlmostEqual(figures[Figure("hit_ratio", "*")], 11.26 / 12.34, delta=0.003)
            self.assertAlmostEqual(
                figures[Figure("origin_requests", "*")], 200 * 1.08 / 6.17, delta=0.7
            )


if __name__ == "__main__":
    unittest.main()
