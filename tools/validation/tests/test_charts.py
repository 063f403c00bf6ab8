"""The titles of charts. Expected values are calculated by hand."""

import unittest

from testbed import charts
from testbed.curves import Point, cumulative


class Titles(unittest.TestCase):
    def test_curves_over_time_have_their_largest_gap(self):
        predicted, measured = [Point(1, 0.5), Point(2, 0.9)], [Point(1, 0.52), Point(2, 0.85), Point(3, 0)]
        self.assertIn("differ by at most 5.0 points</text>", charts.chart("Stale reads", "time", predicted, measured))

    def test_distributions_have_their_medians(self):
        chart = charts.chart("Reads", "time", cumulative([0.01, 0.02, 9]), cumulative([1, 2, 3]), finding=charts.medians)
        self.assertIn("Median: 20 ms predicted, 2 s measured</text>", chart)
