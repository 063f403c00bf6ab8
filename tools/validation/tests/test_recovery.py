"""The time to recover from a fault. Expected values are counted by hand."""

import unittest

from testbed.comparison import compare
from testbed.curves import Sample
from testbed.operations import Log, Operation

# The window in which failures are counted moves by a tenth of a sixtieth of the horizon.
STEP = 0.1
SCENARIO = {
    "horizon": "60s",
    "client": {},
    "fault": {"cut": {"at": "10s", "for": "10s", "what": {"cut-off": {"at": "a"}}}},
}


def trial(failures_end):
    """Ten reads a second, which fail from the 10th second on."""
    starts = [number / 10 for number in range(600)]
    return Log(
        Operation(
            "readers/a/0",
            "read",
            0,
            start,
            start,
            answered=not 10 <= start < failures_end,
            version=0,
        )
        for start in starts
    )


class Recovery(unittest.TestCase):
    def test_trials_recover_on_average(self):
        # One trial fails until 4 s after the fault, the others until its end.
        predicted = [
            Sample(log, log.operations) for log in [trial(24), *(trial(20) for _ in range(9))]
        ]
        measured = [Sample(log, log.operations) for log in [trial(22)]]
        [row] = [
            row
            for row in compare(SCENARIO, predicted, measured, 0.99)
            if row.metric == "recovery from cut"
        ]
        self.assertAlmostEqual(row.predicted.value, 0.4, delta=STEP)
        self.assertAlmostEqual(row.measured.value, 2, delta=STEP)


if __name__ == "__main__":
    unittest.main()
