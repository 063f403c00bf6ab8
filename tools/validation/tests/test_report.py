"""Tests the curve table against hand-computed values."""

import unittest

from testbed.curves import Sample
from testbed.operations import Log, Operation
from testbed.report import CURVE_COLUMNS, curve_rows


def reads(latency):
    """Builds a single sample with one read per second for 40 s."""
    log = Log(
        Operation("readers/a/0", "read", 0, start, start + latency, answered=True, version=0)
        for start in range(40)
    )
    return [Sample(log, log.operations)]


class Curves(unittest.TestCase):
    def test_separates_predicted_and_measured_curves(self):
        rows = [
            dict(zip(CURVE_COLUMNS, row, strict=True))
            for row in curve_rows(reads(0.25), reads(0.5), 40)
        ]
        medians = {
            row["source"]: row["time_s"]
            for row in rows
            if (row["curve"], row["share"]) == ("read_latency", "0.5")
        }
        self.assertEqual(medians, {"predicted": "0.25", "measured": "0.5"})
        self.assertEqual(
            {row["curve"] for row in rows}, {"read_latency", "stale_reads", "answered"}
        )
