//! Violations of the four session guarantees (D. Terry et al., Session guarantees for weakly
//! consistent replicated data, PDIS 1994), found after all operations have completed.
//!
//! Operation a of a client precedes its operation b if a had completed when b began. Versions of a
//! key are ranked by their position in the order of writes. An operation on key k with a version of
//! rank v violates:
//!
//! - *read your writes*, if it is a read and the client had written a version of k with a higher
//!   rank;
//! - *monotonic reads*, if it is a read and the client had read a version of k with a higher rank;
//! - *monotonic writes*, if it is a write and the client had written a version of k with a higher
//!   rank. Also if it is a read, the client had read a write of another client, and that client had
//!   earlier written k with a higher rank;
//! - *writes follow reads*, if it is a write and the client had read a version of k with a higher
//!   rank. Also if it is a read, the client had read a write of another client, and that client had
//!   earlier read k with a higher rank.
//!
//! The search takes a time of n log n, plus that for the rules with another client. For these, a
//! stale read is compared either with the operations that had seen a newer version, or with the
//! writers that its client has seen since the first of them, whichever are fewer. The latter are no
//! more than the reads of one client while one value is stale.

use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap};
use std::ops::Range;

use rustc_hash::FxHashMap;

use edgelag_base::{ClientGroupIx, KeyId, LocationIx, Time};

use super::guarantees::{Guarantee, ViolatedGuarantees};

/// A client that performs operations in sequence: a user with a session, or a client with a single
/// operation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub struct ClientId {
    /// The population to which the client belongs.
    pub client_group: ClientGroupIx,
    /// The location where it lives, even while it travels.
    pub home: LocationIx,
    /// Its number within that population and location.
    pub number: u32,
}

/// A completed read or write, as seen by its client.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SessionOp {
    /// The operations of one client form its session.
    pub client: ClientId,
    /// Whether it is a write.
    pub is_write: bool,
    /// The key within the namespace.
    pub key: KeyId,
    /// Rank of the version that it returned or wrote, in the key's order of writes; 0 is the
    /// initial value.
    pub rank: u32,
    /// When the client sent the request.
    pub started_at: Time,
    /// When the client received the response.
    pub ended_at: Time,
}

/// The result of a search that may have stopped early.
#[derive(Clone, Debug)]
pub struct Violations {
    /// The guarantees that each operation violated, in the order of the history.
    pub(crate) violated: Vec<ViolatedGuarantees>,
    /// Whether the search was finished. If not, there may be further violations.
    pub is_complete: bool,
}

/// The guarantees that each operation of a history violated, in the order of the history.
pub fn find_violations(history: &[SessionOp]) -> Vec<ViolatedGuarantees> {
    find_violations_within(history, usize::MAX).violated
}

/// Like [`find_violations`], but stops comparing reads with the operations of other clients after
/// about `max_comparisons`. Only a contrived history needs many for each read.
pub fn find_violations_within(history: &[SessionOp], max_comparisons: usize) -> Violations {
    let mut result = Violations {
        violated: vec![ViolatedGuarantees::default(); history.len()],
        is_complete: true,
    };

    let (mut operations, key_count) = to_compact_ops(history);
    let mut keys = vec![KeyRecord::default(); key_count];
    mark_operations_behind(&mut operations, &mut keys);
    if !keys.iter().any(|key| key.has_operation_behind) {
        return result;
    }

    let sessions = group_by_session(history, operations);
    for (session, operations) in (0..).zip(&sessions) {
        check_within_session(session, operations, &mut keys, &mut result.violated);
    }

    for key in &mut keys {
        key.prepare_for_search();
    }
    check_across_sessions(&sessions, &keys, max_comparisons, &mut result);
    result
}

/// A [`SessionOp`] in the form that the checks need.
#[derive(Clone, Copy, Debug)]
struct CompactOp {
    started_at: Time,
    ended_at: Time,
    /// Its index in the history.
    index: u32,
    /// Keys are numbered without gaps, so that they can index a list.
    key: u32,
    rank: u32,
    is_write: bool,
    /// Whether an operation with a higher rank of the key began earlier or at the same time. Only
    /// then can this one violate a guarantee.
    is_behind: bool,
}

/// Converts the history to compact operations in order of their start. Also returns the number of
/// distinct keys.
fn to_compact_ops(history: &[SessionOp]) -> (Vec<CompactOp>, usize) {
    let mut key_numbers = FxHashMap::default();
    let mut operations = Vec::with_capacity(history.len());
    for (index, operation) in (0..).zip(history) {
        let next_number = key_numbers.len() as u32;
        operations.push(CompactOp {
            started_at: operation.started_at,
            ended_at: operation.ended_at,
            index,
            key: *key_numbers.entry(operation.key).or_insert(next_number),
            rank: operation.rank,
            is_write: operation.is_write,
            is_behind: false,
        });
    }

    operations.sort_by_key(|operation| (operation.started_at, operation.ended_at));
    (operations, key_numbers.len())
}

/// Sets [`CompactOp::is_behind`] and [`KeyRecord::has_operation_behind`]. `operations` must be in
/// order of their start.
fn mark_operations_behind(operations: &mut [CompactOp], keys: &mut [KeyRecord]) {
    let mut highest_ranks = vec![0; keys.len()];

    for simultaneous in operations.chunk_by_mut(|a, b| a.started_at == b.started_at) {
        for operation in simultaneous.iter() {
            let highest = &mut highest_ranks[operation.key as usize];
            *highest = operation.rank.max(*highest);
        }

        for operation in simultaneous {
            let key = operation.key as usize;
            if operation.rank < highest_ranks[key] {
                operation.is_behind = true;
                keys[key].has_operation_behind = true;
            }
        }
    }
}

/// Each client's operations in order. Omits clients with a single operation: they cannot violate a
/// guarantee or cause a violation.
fn group_by_session(history: &[SessionOp], operations: Vec<CompactOp>) -> Vec<Vec<CompactOp>> {
    let mut sessions: Vec<Vec<CompactOp>> = Vec::new();
    let mut session_by_client = FxHashMap::default();
    for operation in operations {
        let client = history[operation.index as usize].client;
        let session = *session_by_client.entry(client).or_insert(sessions.len());
        match sessions.get_mut(session) {
            Some(session_ops) => session_ops.push(operation),
            None => sessions.push(vec![operation]),
        }
    }

    sessions.retain(|operations| operations.len() > 1);
    sessions
}

/// What the sessions have done with one key.
#[derive(Clone, Debug, Default)]
struct KeyRecord {
    /// Whether [`CompactOp::is_behind`] holds for any operation on the key. If not, no operation on
    /// the key can violate a guarantee, and the other fields stay empty.
    has_operation_behind: bool,
    /// The highest rank that the session being checked has read so far.
    highest_read: u32,
    /// The highest rank that the session being checked has written so far.
    highest_written: u32,
    /// The dependencies on this key, sorted by session, then by `ended`.
    dependencies: Vec<Dependency>,
    /// The same dependencies sorted by `ended`, after [`KeyRecord::prepare_for_search`].
    by_end: Vec<DependencyByEnd>,
    /// The entries of `by_end` with a higher rank than all before them. They are few, and ascend.
    new_highs: Vec<NewHigh>,
    /// The positions of the dependencies of each session. A binary search over all would miss the
    /// processor's cache more often the more users there are.
    by_session: FxHashMap<u32, Range<u32>>,
}

/// An operation on which the later writes of its session depend.
///
/// For example, Alice reads version 5 of key x, and then writes key y. Her read is a dependency of
/// her write: once Bob has read that write, he must not read version 4 of x. Only operations that
/// raise their session's highest read or written rank of a key are recorded.
#[derive(Clone, Copy, Debug)]
struct Dependency {
    ended_at: Time,
    session: u32,
    /// The position of the session's first operation that began after `ended`.
    first_dependent: u32,
    /// The highest rank that the session had read by then.
    highest_read: u32,
    /// The highest rank that the session had written by then.
    highest_written: u32,
}

impl Dependency {
    /// Checks a read whose client has seen a write that depends on this.
    fn check(&self, read: &CompactOp, violated: &mut ViolatedGuarantees) {
        if read.rank < self.highest_read {
            violated.insert(Guarantee::WritesFollowReads);
        }
        if read.rank < self.highest_written {
            violated.insert(Guarantee::MonotonicWrites);
        }
    }
}

/// An entry of [`KeyRecord::by_end`].
#[derive(Clone, Copy, Debug)]
struct DependencyByEnd {
    ended_at: Time,
    /// The position in [`KeyRecord::dependencies`].
    index: u32,
}

/// An entry of [`KeyRecord::new_highs`].
#[derive(Clone, Copy, Debug)]
struct NewHigh {
    rank: u32,
    /// The position in [`KeyRecord::by_end`].
    position: u32,
}

impl KeyRecord {
    /// Records a completed operation of the session being checked. It precedes the operations from
    /// the position `first_dependent` on.
    fn record(&mut self, completed_op: &CompactOp, session: u32, first_dependent: u32) {
        let highest = if completed_op.is_write {
            &mut self.highest_written
        } else {
            &mut self.highest_read
        };
        if completed_op.rank <= *highest {
            return;
        }

        *highest = completed_op.rank;

        let position = self.dependencies.len() as u32;
        let positions = self.by_session.entry(session).or_insert(position..position);
        positions.end += 1;
        self.dependencies.push(Dependency {
            ended_at: completed_op.ended_at,
            session,
            first_dependent,
            highest_read: self.highest_read,
            highest_written: self.highest_written,
        });
    }

    /// Compares an operation with what its own session has read and written before.
    fn check_session_history(&self, operation: &CompactOp, violated: &mut ViolatedGuarantees) {
        if operation.rank < self.highest_read {
            violated.insert(if operation.is_write {
                Guarantee::WritesFollowReads
            } else {
                Guarantee::MonotonicReads
            });
        }

        if operation.rank < self.highest_written {
            violated.insert(if operation.is_write {
                Guarantee::MonotonicWrites
            } else {
                Guarantee::ReadYourWrites
            });
        }
    }

    fn prepare_for_search(&mut self) {
        self.by_end = (0..)
            .zip(&self.dependencies)
            .map(|(index, dependency)| DependencyByEnd {
                ended_at: dependency.ended_at,
                index,
            })
            .collect();
        self.by_end.sort_unstable_by_key(|entry| entry.ended_at);

        let mut highest = 0;
        for (position, entry) in (0..).zip(&self.by_end) {
            let dependency = &self.dependencies[entry.index as usize];
            let rank = dependency.highest_read.max(dependency.highest_written);
            if rank > highest {
                highest = rank;
                self.new_highs.push(NewHigh { rank, position });
            }
        }
    }

    /// Compares a read with the dependencies of the writes that its client has seen. Only
    /// dependencies that had completed when the read began count. Returns the number of
    /// comparisons.
    fn check_dependencies(
        &self,
        read: &CompactOp,
        seen_writes: &SeenWrites,
        violated: &mut ViolatedGuarantees,
    ) -> usize {
        let first_higher_index = self
            .new_highs
            .partition_point(|high| high.rank <= read.rank);
        let Some(first_higher) = self.new_highs.get(first_higher_index) else {
            return 0;
        };
        let candidates = &self.by_end[first_higher.position as usize..];

        // Each of these lists leads to all violations, so the search ends with the shorter one.
        let completed_entries = candidates
            .iter()
            .take_while(|entry| entry.ended_at <= read.started_at);
        let writes = seen_writes.started_since(candidates[0].ended_at);

        let mut comparisons = 0;
        for (entry, write) in completed_entries.zip(writes) {
            comparisons += 1;

            let dependency = &self.dependencies[entry.index as usize];
            if seen_writes.has_write_after(dependency) {
                dependency.check(read, violated);
            }
            if let Some(dependency) = self.latest_dependency(write, read.started_at) {
                dependency.check(read, violated);
            }

            let violates_both = violated.contains(Guarantee::MonotonicWrites)
                && violated.contains(Guarantee::WritesFollowReads);
            if violates_both {
                break;
            }
        }
        comparisons
    }

    /// The last dependency of a write on this key that had completed at `now`.
    fn latest_dependency(&self, write: WritePosition, now: Time) -> Option<&Dependency> {
        let positions = self.by_session.get(&write.session)?;
        let session_dependencies =
            &self.dependencies[positions.start as usize..positions.end as usize];

        let count = session_dependencies.partition_point(|dependency| {
            dependency.first_dependent <= write.position && dependency.ended_at <= now
        });
        session_dependencies[..count].last()
    }
}

/// Finds violations with regard to the client's own operations, and records these operations as
/// dependencies in `keys`.
fn check_within_session(
    session: u32,
    operations: &[CompactOp],
    keys: &mut [KeyRecord],
    violated: &mut [ViolatedGuarantees],
) {
    let mut in_flight = InFlight::default();
    for (position, operation) in operations.iter().enumerate() {
        while let Some(completed_position) = in_flight.pop_completed(operation.started_at) {
            let completed_op = &operations[completed_position];
            keys[completed_op.key as usize].record(completed_op, session, position as u32);
        }

        let key = &keys[operation.key as usize];
        if key.has_operation_behind {
            key.check_session_history(operation, &mut violated[operation.index as usize]);
            in_flight.push(position, operation.ended_at);
        }
    }

    // The next session begins without a history.
    for operation in operations {
        let key = &mut keys[operation.key as usize];
        key.highest_read = 0;
        key.highest_written = 0;
    }
}

/// Finds reads that miss what another client had done before a write that the reader has seen.
fn check_across_sessions(
    sessions: &[Vec<CompactOp>],
    keys: &[KeyRecord],
    max_comparisons: usize,
    result: &mut Violations,
) {
    let writes = writes_by_key_and_rank(sessions);
    let mut seen_writes = SeenWrites::new(sessions.len());
    let mut in_flight = InFlight::default();
    let mut comparisons = 0;

    for (session, operations) in (0..).zip(sessions) {
        seen_writes.clear();
        in_flight.clear();

        let reads = operations.iter().enumerate().filter(|(_, op)| !op.is_write);
        for (position, read) in reads {
            while let Some(completed_position) = in_flight.pop_completed(read.started_at) {
                let completed_read = &operations[completed_position];
                if let Some(&write) = writes.get(&(completed_read.key, completed_read.rank))
                    && write.session != session
                {
                    seen_writes.add(write);
                }
            }
            in_flight.push(position, read.ended_at);

            if !read.is_behind {
                continue;
            }
            let violated = &mut result.violated[read.index as usize];
            comparisons += keys[read.key as usize].check_dependencies(read, &seen_writes, violated);
            if comparisons > max_comparisons {
                result.is_complete = false;
                return;
            }
        }
    }
}

/// Where a write stands in the sessions.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
struct WritePosition {
    started_at: Time,
    session: u32,
    position: u32,
}

fn writes_by_key_and_rank(sessions: &[Vec<CompactOp>]) -> FxHashMap<(u32, u32), WritePosition> {
    let mut writes = FxHashMap::default();
    for (session, operations) in (0..).zip(sessions) {
        for (position, operation) in (0..).zip(operations) {
            if operation.is_write {
                writes.insert(
                    (operation.key, operation.rank),
                    WritePosition {
                        started_at: operation.started_at,
                        session,
                        position,
                    },
                );
            }
        }
    }
    writes
}

/// The operations of one session that have begun and not yet completed.
#[derive(Default)]
struct InFlight {
    /// Their ends and their positions in the session, the earliest end first.
    by_end: BinaryHeap<Reverse<(Time, usize)>>,
}

impl InFlight {
    fn push(&mut self, position: usize, ended_at: Time) {
        self.by_end.push(Reverse((ended_at, position)));
    }

    /// Removes the next operation that has completed at `now`, and returns its position.
    fn pop_completed(&mut self, now: Time) -> Option<usize> {
        let &Reverse((ended_at, position)) = self.by_end.peek()?;
        if ended_at > now {
            return None;
        }

        self.by_end.pop();
        Some(position)
    }

    fn clear(&mut self) {
        self.by_end.clear();
    }
}

/// The last write of each other session that one client has seen.
struct SeenWrites {
    by_session: Vec<Option<WritePosition>>,
    /// The same writes in order of their start.
    by_start: BTreeSet<WritePosition>,
}

impl SeenWrites {
    fn new(session_count: usize) -> SeenWrites {
        SeenWrites {
            by_session: vec![None; session_count],
            by_start: BTreeSet::new(),
        }
    }

    fn add(&mut self, write: WritePosition) {
        let last = &mut self.by_session[write.session as usize];
        if last.is_some_and(|last| last.position >= write.position) {
            return;
        }

        if let Some(previous) = last.replace(write) {
            self.by_start.remove(&previous);
        }
        self.by_start.insert(write);
    }

    /// The writes that began at or after a time, the latest first.
    fn started_since(&self, time: Time) -> impl Iterator<Item = WritePosition> {
        self.by_start
            .iter()
            .rev()
            .copied()
            .take_while(move |write| write.started_at >= time)
    }

    /// Whether the client has seen a write that came after the dependency in its session.
    #[inline]
    fn has_write_after(&self, dependency: &Dependency) -> bool {
        let last = self.by_session[dependency.session as usize];
        last.is_some_and(|write| dependency.first_dependent <= write.position)
    }

    fn clear(&mut self) {
        for write in std::mem::take(&mut self.by_start) {
            self.by_session[write.session as usize] = None;
        }
    }
}
