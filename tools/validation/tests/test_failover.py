"""Tests write downtime and lost-write metrics against hand-computed values."""

import unittest

from testbed.comparison import lost_writes_row
from testbed.curves import Sample
from testbed.failover import has_failover, lost_write_fraction, time_without_writes
from testbed.operations import Log, Operation


def writes(*ends, population="writers", answered=True):
    return [Operation(f"{population}/a/0", "write", 0, end - 0.1, end, answered) for end in ends]


def trials(*fractions):
    return [Sample(Log([], fraction), []) for fraction in fractions]


class TimeWithoutWrites(unittest.TestCase):
    def time(self, operations):
        return time_without_writes(operations, "writers", fault=(10, 20), duration=40)

    def test_ignores_gaps_outside_fault(self):
        self.assertEqual(self.time(writes(1, 9, 13, 16, 19, 21, 39)), 4)

    def test_gap_can_outlast_fault(self):
        self.assertEqual(self.time(writes(9, 12, 25, 39)), 13)

    def test_open_gap_extends_to_trial_end(self):
        self.assertEqual(self.time(writes(8, 9)), 31)

    def test_ignores_failures_reads_and_other_clients(self):
        read = Operation("writers/a/0", "read", 0, 14, 14, answered=True)
        others = [*writes(12, answered=False), read, *writes(16, population="writers-2")]
        self.assertEqual(self.time(writes(9, 21) + others), 12)

    def test_failover_requires_fault_and_successor(self):
        for policy, faults, expected in [
            ({"consensus": {}}, {"fault": {}}, True),
            ({"consensus": {}}, {}, False),
            ({"primary-backup": {"promote_after": "5s"}}, {"fault": {}}, True),
            ({"primary-backup": {}}, {"fault": {}}, False),
        ]:
            with self.subTest(policy=policy, faults=faults):
                scenario = {"namespace": {"store": {"replication": policy}}, **faults}
                self.assertEqual(has_failover(scenario), expected)


class LostWrites(unittest.TestCase):
    def test_ignores_warmup_and_unacknowledged_writes(self):
        commits = {"early": 1, "a": 2, "b": 3, "c": 4, "d": 5}
        self.assertEqual(
            lost_write_fraction(commits, {"a", "b", "d", "unacknowledged"}, warmup=2), 0.25
        )

    def test_trials_are_averaged(self):
        [row] = lost_writes_row(trials(0.1, 0.3), trials(0.2, 0.3), 0.99)
        self.assertAlmostEqual(row.predicted.value, 0.2)
        self.assertAlmostEqual(row.measured.value, 0.25)

    def test_unpredicted_loss_disagrees(self):
        [row] = lost_writes_row(trials(*[0.0] * 10), trials(0.2), 0.99)
        self.assertFalse(row.agrees)

    def test_unknown_losses_are_not_compared(self):
        self.assertEqual(lost_writes_row(trials(0.1, 0.3), trials(None), 0.99), [])
