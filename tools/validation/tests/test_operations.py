"""Tests the staleness and session checks on handwritten logs."""

import unittest

from testbed.operations import Log, Operation


def write(start, committed, version, key=0):
    return Operation(
        "w/a/0",
        "write",
        key,
        start,
        end=committed,
        answered=True,
        version=version,
        committed=committed,
    )


def read(start, version, key=0, client="r/b/0"):
    return Operation(client, "read", key, start, end=start, answered=True, version=version)


def checked_reads(operations):
    return [operation for operation in Log(operations).operations if operation.kind == "read"]


def overdue(*operations):
    return [operation.overdue for operation in checked_reads(operations)]


class Staleness(unittest.TestCase):
    def test_read_before_the_commit_is_fresh(self):
        self.assertEqual(overdue(write(0, 2, 1), read(1, 0)), [None])

    def test_read_at_the_commit_is_stale(self):
        self.assertEqual(overdue(write(0, 2, 1), read(2, 0)), [0])

    def test_age_counts_from_the_first_missed_commit(self):
        writes = write(0, 1, 1), write(1, 2, 2), write(2, 4, 3)
        self.assertEqual(
            overdue(*writes, read(10, 0), read(11, 1), read(12, 2), read(13, 3)), [9, 9, 8, None]
        )

    def test_later_version_can_commit_first(self):
        writes = write(0, 5, 1), write(1, 3, 2)
        self.assertEqual(overdue(*writes, read(4, 0), read(4.5, 2), read(6, 1)), [1, None, 3])

    def test_uncommitted_version_is_fresh(self):
        self.assertEqual(overdue(write(0, 1, 1), write(1, 9, 2), read(5, 2)), [None])

    def test_keys_are_separate(self):
        self.assertEqual(overdue(write(0, 1, 1, key=7), read(5, 0, key=8)), [None])

    def test_failed_reads_are_not_checked(self):
        failed = Operation("r/b/0", "read", 0, 5)
        self.assertEqual(overdue(write(0, 1, 1), failed), [None])

    def test_commits_before_a_read(self):
        log = Log([write(0, 1, 1), write(1, 2, 2), write(2, 4, 3), read(3.5, 1)])
        self.assertEqual(log.commits_before(log.operations[-1], 2), [(1.5, 2)])
        self.assertEqual(log.commits_before(log.operations[-1], 9), [(2.5, 1), (1.5, 2)])


class Sessions(unittest.TestCase):
    def violated(self, *operations):
        return [sorted(operation.violated) for operation in checked_reads(operations)]

    def test_read_your_writes_violation(self):
        own_write = Operation(
            "c/a/1", "write", 0, start=0, end=1, answered=True, version=1, committed=0.5
        )
        during = read(0.9, version=0, client="c/a/1")
        after = read(1, version=0, client="c/a/1")
        other = read(2, version=0, client="c/a/2")
        self.assertEqual(
            self.violated(own_write, during, after, other), [[], ["read_your_writes"], []]
        )

    def test_monotonic_reads_violation(self):
        reads = [read(0, version=2), read(1, version=3), read(2, version=2)]
        self.assertEqual(self.violated(*reads), [[], [], ["monotonic_reads"]])
