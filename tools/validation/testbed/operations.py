"""Operations of clients, how stale their reads were, and which session guarantees they violated.

A read is stale if a newer version of its key had committed when it began. The age of staleness is
the time since the first of the missed commits. A read violates a session guarantee if its client
had written (or read) a newer version, and had the answer when the read began. These are edgelag's
definitions; see docs/src/model/statistics.md and sessions.md.
"""

import bisect
import collections
import dataclasses
import typing

# Session guarantees, and the earlier operations of a client that they are about.
GUARANTEES = {"read_your_writes": "write", "monotonic_reads": "read"}


@dataclasses.dataclass(slots=True)
class Operation:
    """One operation. Times are in seconds since the start of the trial."""

    client: str  # POPULATION/LOCATION/USER
    kind: str  # "read" or "write"
    key: int
    start: float
    end: float | None = None  # when the client had the answer or an error
    answered: bool = False  # with a result, in time
    version: int | None = None  # position in the store's order of writes of the key
    committed: float | None = None  # of a write, also if its client did not wait for the answer
    overdue: float | None = None  # of a stale read: the age of staleness
    violated: frozenset = frozenset()  # the `GUARANTEES` that a read violates
    error: str | None = None

    @property
    def is_answered_read(self):
        return self.kind == "read" and self.answered


def is_stale(operation):
    """Whether a read is stale; `None` for operations that cannot be."""
    if not operation.is_answered_read:
        return None
    return operation.overdue is not None


def is_answered(operation):
    return operation.answered


class Commit(typing.NamedTuple):
    time: float
    version: int


class Log:
    """A trial's operations by start time, with `overdue` and `violated` of each read.

    `lost_writes` is the share of the committed writes that the store has lost, if that is known.
    """

    def __init__(self, operations, lost_writes=None):
        self.lost_writes = lost_writes
        self.operations = sorted(operations, key=lambda operation: operation.start)

        # By key, in order of time.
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
        """Sets `overdue` of each read."""
        first_commits = {key: FirstCommits(commits) for key, commits in self.commits.items()}
        for read in self.operations:
            if read.is_answered_read and read.key in first_commits:
                missed = first_commits[read.key].newer_than(read.version)
                read.overdue = read.start - missed if missed <= read.start else None

    def check_sessions(self):
        """Sets `violated` of each read."""
        answered = [operation for operation in self.operations if operation.answered]
        pending = collections.deque(sorted(answered, key=lambda operation: operation.end))
        # By client, key and kind: the newest version in the answers so far.
        newest = {}

        for read in self.operations:
            while pending and pending[0].end <= read.start:
                earlier = pending.popleft()
                seen = (earlier.client, earlier.key, earlier.kind)
                newest[seen] = max(newest.get(seen, 0), earlier.version)

            if read.is_answered_read:
                read.violated = frozenset(
                    guarantee
                    for guarantee, kind in GUARANTEES.items()
                    if newest.get((read.client, read.key, kind), 0) > read.version
                )

    def since(self, time):
        """The operations that start at a time or later."""
        return [operation for operation in self.operations if operation.start >= time]

    def commits_before(self, read, window):
        """The commits of the key of a read in a time before its start.

        Each is the time since the commit, and the version.
        """
        commits = self.commits.get(read.key, [])
        first = bisect.bisect_left(commits, read.start - window, key=lambda commit: commit.time)
        last = bisect.bisect_right(commits, read.start, key=lambda commit: commit.time)
        return [(read.start - commit.time, commit.version) for commit in commits[first:last]]


class FirstCommits:
    """For each version of a key, the first commit of a newer one."""

    def __init__(self, commits):
        by_version = sorted(commits, key=lambda commit: commit.version)
        self.versions = [commit.version for commit in by_version]

        # For each position, the earliest commit from there on. A newer version can commit first.
        self.first = [float("inf")]
        for commit in reversed(by_version):
            self.first.append(min(commit.time, self.first[-1]))
        self.first.reverse()

    def newer_than(self, version):
        """The time of the first commit of a newer version; infinite if there is none."""
        return self.first[bisect.bisect_right(self.versions, version)]
