"""The time to recover from a fault. Expected values are counted by hand."""

import unittest

from testbed.comparison import compare
from testbed.curves import Sample
from testbed.operations import Log, Operation

# The window in which failures are counted moves by a tenth of a sixtieth of the duration.
STEP = 0.1
SCENARIO = {
    "duration": "60s",
    "client": {},
    "fault": {"cut": {"start": "10s", "for": "10s", "what": {"partition": {"at": "a"}}}},
}


def trial(failures_end):
    """A sample with ten reads a second, which fail from the 10th second on."""
    reads = []
    for number in range(600):
        start = number / 10
        answered = not 10 <= start < failures_end
        reads.append(Operation("readers/a/0", "read", 0, start, start, answered, version=0))
    return Sample(Log(reads), reads)


class Recovery(unittest.TestCase):
    def test_trials_recover_on_average(self):
        # One trial fails until 4 s after the fault, the others until its end.
        predicted = [trial(24)] + [trial(20)] * 9
        rows = compare(SCENARIO, predicted, [trial(22)], 0.99)

        [row] = [row for row in rows if row.metric == "recovery from cut"]
        self.assertAlmostEqual(row.predicted.value, 0.4, delta=STEP)
        self.assertAlmostEqual(row.measured.value, 2, delta=STEP)
