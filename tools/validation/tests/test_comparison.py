"""Two curves of t-visibility that follow the same distribution differ by random errors alone."""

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
    """One commit of version 1 before each read, at a random time within the last second."""

    def __init__(self, dice):
        self.dice = dice

    def commits_before(self, _read, window):
        return [(self.dice.random() * window, 1)]


def samples(dice, fresh):
    """Reads that return the version with a given probability."""
    for _ in range(GROUPS):
        versions = [int(dice.random() < fresh) for _ in range(READS)]
        reads = [
            Operation("readers/a/0", "read", 0, start=0, answered=True, version=version)
            for version in versions
        ]
        yield Sample(Commits(dice), reads)


class Visibility(unittest.TestCase):
    def rows(self, measured):
        with mock.patch.object(comparison, "visibility_window", return_value=1.0):
            for seed in range(20):
                dice = random.Random(seed)
                expected = list(samples(dice, 0.8))
                found = list(samples(dice, measured))
                yield from comparison.visibility_row(expected, found)

    def test_the_same_distribution(self):
        # 15,000 reads in 15 parts: a share of 80 % has an error of sqrt(0.8 * 0.2 / 1000), a
        # difference sqrt(2) times that.
        rows = list(self.rows(0.8))
        noise = statistics.mean(row.predicted.value for row in rows)
        difference = statistics.mean(row.measured.value for row in rows)

        self.assertAlmostEqual(noise, 0.0179, delta=0.0018)
        self.assertAlmostEqual(difference, 0.0179, delta=0.0018)
        self.assertTrue(all(row.agrees for row in rows))

    def test_another_distribution(self):
        self.assertFalse(any(row.agrees for row in self.rows(0.85)))
