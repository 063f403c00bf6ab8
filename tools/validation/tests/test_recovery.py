"""Tests fault recovery time against hand-computed values."""

import unittest

from testbed.comparison import compare
from testbed.curves import Sample
from testbed.operations import Log, Operation

# The sliding window's step in seconds: 60 s / 60 slices / 10 steps.
STEP = 0.1
SCENARIO = {
    "duration": "60s",
    "client": {},
    "fault": {"cut": {"start": "10s", "for": "10s", "what": {"partition": {"at": "a"}}}},
}


def trial(failures_end):
    """Builds a sample with 10 reads/s, which fail from 10 s until `failures_end`."""
    reads = []
    for number in range(600):
        start = number / 10
        answered = not 10 <= start < failures_end
        reads.append(Operation("readers/a/0", "read", 0, start, start, answered, version=0))
    return Sample(Log(reads), reads)


class Recovery(unittest.TestCase):
    def test_averages_recovery_across_trials(self):
        # One trial takes 4 s to recover. The other nine recover immediately.
        predicted = [trial(24)] + [trial(20)] * 9
        rows = compare(SCENARIO, predicted, [trial(22)], 0.99)

        [row] = [row for row in rows if row.metric == "recovery from cut"]
        self.assertAlmostEqual(row.predicted.value, 0.4, delta=STEP)
        self.assertAlmostEqual(row.measured.value, 2, delta=STEP)
