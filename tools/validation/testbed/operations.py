"""Checks a trial's operation log for stale reads and session guarantee violations.

A read is stale if a newer version of its key had committed by the time it started. Staleness age is
measured from the earliest missed commit: if v1 commits at 1 s and v2 at 2 s, a read of v0 at 10 s
is 9 s stale. A read violates a session guarantee if, when it started, the same client had already
finished writing (or reading) a newer version. These definitions match edgelag's. See
docs/src/model/statistics.md and sessions.md.
"""

import bisect
import collections
import dataclasses
import typing

# Maps each session guarantee to the kind of earlier operation that constrains a read.
GUARANTEES = {"read_your_writes": "write", "monotonic_reads": "read"}


@dataclasses.dataclass(slots=True)
class Operation:
    """A client's read or write. Times are in seconds from the trial start."""

    client: str  # POPULATION/LOCATION/USER
    kind: str  # "read" or "write"
    key: int
    start: float
    end: float | None = None  # when the client received a response or an error
    answered: bool = False  # whether the operation succeeded before its timeout
    version: int | None = None  # position in the store's per-key write order
    committed: float | None = None  # a write's commit time, even if the client gave up
    overdue: float | None = None  # staleness age, for stale reads only
    violated: frozenset = frozenset()  # the `GUARANTEES` that this read violated
    error: str | None = None

    @property
    def is_answered_read(self):
        return self.kind == "read" and self.answered


def is_stale(operation):
    """Returns whether a read was stale, or `None` for writes and failed reads."""
    if not operation.is_answered_read:
        return None
    return operation.overdue is not None


def is_answered(operation):
    return operation.answered


class Commit(typing.NamedTuple):
    time: float
    version: int


class Log:
    """A trial's operations, sorted by start time. Construction fills in `overdue` and `violated`.

    `lost_writes` is the fraction of committed writes that the store lost, or `None` if unknown.
    """

    def __init__(self, operations, lost_writes=None):
        self.lost_writes = lost_writes
        self.operations = sorted(operations, key=lambda operation: operation.start)

        # Maps each key to its commits in time order.
        self.commits = {}
        for write in self.operations:
            if write.committed is not None:
                commit = Commit(write.committed, write.version)
                self.commits.setdefault(write.key, []).append(commit)
        for commits in self.commits.values():
            commits.sort()

        self.check_staleness()
        self.check_sessions()

    def check_staleness(self):
        """Records each stale read's staleness age in `overdue`."""
        first_commits = {key: FirstCommits(commits) for key, commits in self.commits.items()}
        for read in self.operations:
            if read.is_answered_read and read.key in first_commits:
                missed_at = first_commits[read.key].newer_than(read.version)
                read.overdue = read.start - missed_at if missed_at <= read.start else None

    def check_sessions(self):
        """Records each read's session guarantee violations in `violated`."""
        answered = [operation for operation in self.operations if operation.answered]
        pending = collections.deque(sorted(answered, key=lambda operation: operation.end))
        # Maps (client, key, kind) to the highest version among operations completed so far.
        newest = {}

        for read in self.operations:
            while pending and pending[0].end <= read.start:
                earlier = pending.popleft()
                session_key = (earlier.client, earlier.key, earlier.kind)
                newest[session_key] = max(newest.get(session_key, 0), earlier.version)

            if read.is_answered_read:
                read.violated = frozenset(
                    guarantee
                    for guarantee, kind in GUARANTEES.items()
                    if newest.get((read.client, read.key, kind), 0) > read.version
                )

    def since(self, time):
        """Returns the operations that start at or after `time`."""
        return [operation for operation in self.operations if operation.start >= time]

    def commits_before(self, read, window):
        """Returns the commits to `read.key` in the `window` seconds before the read started.

        Each entry is (seconds since the commit, version).
        """
        commits = self.commits.get(read.key, [])
        first = bisect.bisect_left(commits, read.start - window, key=lambda commit: commit.time)
        last = bisect.bisect_right(commits, read.start, key=lambda commit: commit.time)
        return [(read.start - commit.time, commit.version) for commit in commits[first:last]]


class FirstCommits:
    """An index for looking up when a version of one key was first superseded."""

    def __init__(self, commits):
        by_version = sorted(commits, key=lambda commit: commit.version)
        self.versions = [commit.version for commit in by_version]

        # Versions can commit out of order, so store the suffix minimum of the commit times.
        self.first = [float("inf")]
        for commit in reversed(by_version):
            self.first.append(min(commit.time, self.first[-1]))
        self.first.reverse()

    def newer_than(self, version):
        """Returns when a version newer than `version` first committed, or infinity if none did."""
        return self.first[bisect.bisect_right(self.versions, version)]
