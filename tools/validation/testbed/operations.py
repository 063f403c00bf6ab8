"""Operations of clients, how stale their reads were, and which session guarantees they violated.

A read is stale if a newer version of its key had committed when it began. The age of staleness is the time since the
first of the missed commits. A read violates a session guarantee if its client had written (or read) a newer version,
and had the answer when the read began. These are edgelag's definitions; see docs/src/model/statistics.md and
sessions.md.
"""

import bisect
import dataclasses
import itertools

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
    broken: frozenset = (
        frozenset()
    )  # session guarantees that a read violates: "read_your_writes", "monotonic_reads"
    error: str | None = None


class Log:
    """The operations of one trial, in order of their start, with `overdue` and `broken` of each read. `lost_writes`
    is the share of the committed writes that the store has lost, if that is known."""

    def __init__(self, operations, lost_writes=None):
        self.lost_writes = lost_writes
        self.operations = sorted(operations, key=lambda operation: operation.start)
        self.commits = {}
        for operation in self.operations:
            if operation.committed is not None:
                self.commits.setdefault(operation.key, []).append(
                    (operation.committed, operation.version)
                )
        first_commit_after = {key: FirstCommits(commits) for key, commits in self.commits.items()}
        for commits in self.commits.values():
            commits.sort()
        for read in self.operations:
            if read.kind == "read" and read.answered and read.key in first_commit_after:
                missed = first_commit_after[read.key].newer_than(read.version)
                read.overdue = read.start - missed if missed <= read.start else None
        self.check_sessions()

    def check_sessions(self):
        """Sets `broken` of each read."""
        answers = [operation for operation in self.operations if operation.answered]
        earlier = iter(sorted(answers, key=lambda answer: answer.end))
        newest = {}
        answer = next(earlier, None)
        for read in self.operations:
            while answer and answer.end <= read.start:
                seen = answer.client, answer.key, answer.kind
                newest[seen] = max(newest.get(seen, 0), answer.version)
                answer = next(earlier, None)
            if read.kind == "read" and read.answered:
                read.broken = frozenset(
                    guarantee
                    for guarantee, kind in GUARANTEES.items()
                    if newest.get((read.client, read.key, kind), 0) > read.version
                )

    def since(self, time):
        """The operations that start at a time or later."""
        return [operation for operation in self.operations if operation.start >= time]

    def commits_before(self, read, window):
        """Commits of the key of a read in the given time before its start: (time since the commit, version)."""
        commits = self.commits.get(read.key, [])
        first = bisect.bisect_left(commits, (read.start - window,))
        last = bisect.bisect_right(commits, (read.start, float("inf")))
        return [(read.start - committed, version) for committed, version in commits[first:last]]


class FirstCommits:
    """For each version of a key, the first commit of a newer one."""

    def __init__(self, commits):
        by_version = sorted((version, committed) for committed, version in commits)
        self.versions = [version for version, _ in by_version]
        latest_first = (committed for _, committed in reversed(by_version))
        self.first = [*itertools.accumulate(latest_first, min)][::-1] + [float("inf")]

    def newer_than(self, version):
        """The time of the first commit of a newer version; infinite if there is none."""
        return self.first[bisect.bisect_right(self.versions, version)]
