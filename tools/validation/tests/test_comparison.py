"""Tests that the t-visibility comparison distinguishes sampling noise from a real difference."""

import random
import statistics
import unittest
from unittest import mock

from testbed import comparison
from testbed.curves import Sample
from testbed.estimates import GROUPS
from testbed.operations import Operation

READS = 1500


class Commits:
    """A fake `Log` in which version 1 commits at a random time in the window before each read."""

    def __init__(self, rng):
        self.rng = rng

    def commits_before(self, _read, window):
        return [(self.rng.random() * window, 1)]


def samples(rng, fresh_probability):
    """Yields samples whose reads see version 1 with the given probability."""
    for _ in range(GROUPS):
        versions = [int(rng.random() < fresh_probability) for _ in range(READS)]
        reads = [
            Operation("readers/a/0", "read", 0, start=0, answered=True, version=version)
            for version in versions
        ]
        yield Sample(Commits(rng), reads)


class Visibility(unittest.TestCase):
    def rows(self, measured):
        with mock.patch.object(comparison, "visibility_window", return_value=1.0):
            for seed in range(20):
                rng = random.Random(seed)
                expected = list(samples(rng, 0.8))
                actual = list(samples(rng, measured))
                yield from comparison.visibility_row(expected, actual)

    def test_same_distribution_agrees(self):
        # 15,000 reads in 15 bins is 1,000 per bin. At 80% fresh, the standard error is
        # sqrt(0.8 * 0.2 / 1000) for one curve, and sqrt(2) times that for a difference.
        rows = list(self.rows(0.8))
        noise = statistics.mean(row.predicted.value for row in rows)
        difference = statistics.mean(row.measured.value for row in rows)

        self.assertAlmostEqual(noise, 0.0179, delta=0.0018)
        self.assertAlmostEqual(difference, 0.0179, delta=0.0018)
        self.assertTrue(all(row.agrees for row in rows))

    def test_different_distribution_disagrees(self):
        self.assertFalse(any(row.agrees for row in self.rows(0.85)))
