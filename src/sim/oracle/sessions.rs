//! Checks a completed history against the four session guarantees (D. Terry et al., "Session
//! guarantees for weakly consistent replicated data", PDIS 1994).
//!
//! A client's operations may overlap, so one precedes another only if it completed by the time the
//! other started. A version's *rank* is its position in the key's write order. An operation
//! violates:
//!
//! - *Read your writes* if it reads a lower rank than the client previously wrote to that key.
//! - *Monotonic reads* if it reads a lower rank than the client previously read from that key.
//! - *Monotonic writes* if it writes a lower rank than the client previously wrote to that key.
//! - *Writes follow reads* if it writes a lower rank than the client previously read from that key.
//!
//! The last two also apply across sessions. Suppose Alice writes rank 5 of key x and then writes
//! key y. If Bob reads her write to y and then reads rank 4 of x, his second read violates
//! monotonic writes. Had Alice read rank 5 instead of writing it, Bob's read would violate writes
//! follow reads.
//!
//! The checker takes O(n log n) time, excluding the cross-session checks. For each stale read,
//! those take time proportional to the shorter of two lists: the operations that had observed a
//! newer version, and the writers that the reader has observed since the first such operation. The
//! second list is bounded by the number of reads one client issues while one value is stale.

use std::cmp::Reverse;
use std::collections::{BTreeSet, BinaryHeap};
use std::ops::Range;

use rustc_hash::FxHashMap;

use edgelag_base::{ClientGroupIx, KeyId, LocationIx, Time};

use super::guarantees::{Guarantee, ViolatedGuarantees};

/// Identifies a client: either a user with a multi-operation session or a one-shot client.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub struct ClientId {
    /// The group this client belongs to.
    pub client_group: ClientGroupIx,
    /// The client's home location, which doesn't change when the client travels.
    pub home: LocationIx,
    /// The client's index within its group and home location.
    pub number: u32,
}

/// A completed read or write, from the client's point of view.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SessionOp {
    /// The issuing client. Operations with the same client form a session.
    pub client: ClientId,
    /// `true` for a write, `false` for a read.
    pub is_write: bool,
    /// The key that was read or written, scoped to its namespace.
    pub key: KeyId,
    /// The write-order position of the version that was read or written. The initial value has rank
    /// 0.
    pub rank: u32,
    /// When the client sent the request.
    pub started_at: Time,
    /// When the client received the response.
    pub ended_at: Time,
}

/// The session guarantee violations found in a history. May be incomplete.
#[derive(Clone, Debug)]
pub struct Violations {
    /// The violated guarantees per operation, indexed like the history.
    pub(crate) violated: Vec<ViolatedGuarantees>,
    /// `false` if the checker exhausted its comparison budget and may have missed violations.
    pub is_complete: bool,
}

/// Returns the session guarantees violated by each operation, indexed like `history`.
pub fn find_violations(history: &[SessionOp]) -> Vec<ViolatedGuarantees> {
    find_violations_within(history, usize::MAX).violated
}

/// Runs [`find_violations`] with a budget, abandoning the cross-session checks after roughly
/// `max_comparisons`. Only pathological histories need many comparisons per read.
pub fn find_violations_within(history: &[SessionOp], max_comparisons: usize) -> Violations {
    let mut result = Violations {
        violated: vec![ViolatedGuarantees::default(); history.len()],
        is_complete: true,
    };

    let (mut operations, key_count) = to_compact_ops(history);
    mark_operations_behind(&mut operations, key_count);
    let mut keys = vec![KeyRecord::default(); move_suspect_keys_first(&mut operations, key_count)];
    if keys.is_empty() {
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

/// The checker's internal representation of a [`SessionOp`].
#[derive(Clone, Copy, Debug)]
struct CompactOp {
    started_at: Time,
    ended_at: Time,
    /// Index into the original history.
    index: u32,
    /// A dense key ID. See [`move_suspect_keys_first`].
    key: u32,
    rank: u32,
    is_write: bool,
    /// Whether an operation on a newer version of the key started no later than this one. If not,
    /// this one can't violate a guarantee.
    is_behind: bool,
}

/// Returns the history as compact operations sorted by start time, along with the number of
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

/// Flags potential violations by setting [`CompactOp::is_behind`].
/// `operations` must be sorted by start time.
fn mark_operations_behind(operations: &mut [CompactOp], key_count: usize) {
    let mut highest_ranks = vec![0; key_count];

    for simultaneous in operations.chunk_by_mut(|a, b| a.started_at == b.started_at) {
        for operation in simultaneous.iter() {
            let highest = &mut highest_ranks[operation.key as usize];
            *highest = operation.rank.max(*highest);
        }

        for operation in simultaneous {
            operation.is_behind = operation.rank < highest_ranks[operation.key as usize];
        }
    }
}

/// Renumbers the keys so that those with an operation behind come first, and returns their count.
/// The others have no violations and need no [`KeyRecord`], which saves most of the memory.
fn move_suspect_keys_first(operations: &mut [CompactOp], key_count: usize) -> usize {
    let mut new_numbers = vec![None; key_count];
    let mut count = 0;
    for operation in operations.iter().filter(|operation| operation.is_behind) {
        new_numbers[operation.key as usize].get_or_insert_with(|| {
            count += 1;
            count - 1
        });
    }

    for operation in operations {
        operation.key = new_numbers[operation.key as usize].unwrap_or(count + operation.key);
    }
    count as usize
}

/// Groups operations by client, preserving their order. Drops clients with only one operation,
/// which can neither observe nor cause a violation.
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

/// The checker's state for a key that has an operation behind.
#[derive(Clone, Debug, Default)]
struct KeyRecord {
    /// The highest version rank that the current session has read.
    highest_read: u32,
    /// The highest version rank that the current session has written.
    highest_written: u32,
    /// Sorted by session, then by `ended_at`.
    dependencies: Vec<Dependency>,
    /// An index over `dependencies`, sorted by `ended_at`. Built by
    /// [`KeyRecord::prepare_for_search`].
    by_end: Vec<DependencyByEnd>,
    /// The few `by_end` entries whose rank exceeds that of every earlier entry, in ascending order.
    new_highs: Vec<NewHigh>,
    /// Each session's range in `dependencies`. Binary searching the whole list instead would cause
    /// more CPU cache misses as the user count grows.
    by_session: FxHashMap<u32, Range<u32>>,
}

/// A causal dependency: an operation that later writes in the same session depend on.
///
/// If Alice reads version 5 of key x and then writes key y, her write depends on her read. Once Bob
/// has observed that write, he must not read version 4 of x. The checker only records operations
/// that raise the session's read or write high-water mark for a key.
#[derive(Clone, Copy, Debug)]
struct Dependency {
    ended_at: Time,
    session: u32,
    /// The position of the first operation in the session to start at or after `ended_at`.
    first_dependent: u32,
    /// The write-order rank of the newest version the session had read by `ended_at`.
    highest_read: u32,
    /// The highest rank the session had written as of `ended_at`.
    highest_written: u32,
}

impl Dependency {
    /// Records a violation if `read` is older than what this dependency's session had read or
    /// written. The reader must already have observed a dependent write.
    fn check(&self, read: &CompactOp, violated: &mut ViolatedGuarantees) {
        if read.rank < self.highest_read {
            violated.insert(Guarantee::WritesFollowReads);
        }
        if read.rank < self.highest_written {
            violated.insert(Guarantee::MonotonicWrites);
        }
    }
}

/// An entry in the [`KeyRecord::by_end`] index.
#[derive(Clone, Copy, Debug)]
struct DependencyByEnd {
    ended_at: Time,
    /// Index into [`KeyRecord::dependencies`].
    index: u32,
}

/// A dependency that raises the running maximum rank. See [`KeyRecord::new_highs`].
#[derive(Clone, Copy, Debug)]
struct NewHigh {
    rank: u32,
    /// Index into [`KeyRecord::by_end`].
    position: u32,
}

impl KeyRecord {
    /// Records `completed_op` as a dependency if it raises one of the session's high-water marks.
    /// `first_dependent` is the position of the session's next operation to start.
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

    /// Checks `operation` against earlier reads and writes in the same session.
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

    /// Checks `read` against the dependencies of every write in `seen_writes`, ignoring
    /// dependencies that completed after the read started. Returns the number of comparisons made.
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

        // Scanning either `completed_entries` or `writes` finds every violation, so walk both in
        // lockstep and stop when the shorter one runs out.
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

    /// Returns `write`'s latest dependency among this key's operations that completed by time
    /// `now`.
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

/// Checks each operation against the session's own history, and records dependencies in `keys` for
/// the cross-session pass.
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

        if let Some(key) = keys.get(operation.key as usize) {
            key.check_session_history(operation, &mut violated[operation.index as usize]);
            in_flight.push(position, operation.ended_at);
        }
    }

    // Reset the high-water marks for the next session.
    for operation in operations {
        if let Some(key) = keys.get_mut(operation.key as usize) {
            key.highest_read = 0;
            key.highest_written = 0;
        }
    }
}

/// Flags reads where the client has observed another session's write but misses one of that write's
/// causal dependencies.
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

/// Locates a write within its session. Sorts by start time.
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

/// A session's in-flight operations.
#[derive(Default)]
struct InFlight {
    /// A min-heap of `(end time, position in session)`.
    by_end: BinaryHeap<Reverse<(Time, usize)>>,
}

impl InFlight {
    fn push(&mut self, position: usize, ended_at: Time) {
        self.by_end.push(Reverse((ended_at, position)));
    }

    /// Pops the earliest-ending operation if it has completed by `now`, and returns its position.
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

/// Tracks the latest write that a client has observed from every other session.
struct SeenWrites {
    by_session: Vec<Option<WritePosition>>,
    /// The writes in `by_session`, sorted by start time.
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

    /// Iterates over the writes that started at or after `time`, newest first.
    fn started_since(&self, time: Time) -> impl Iterator<Item = WritePosition> {
        self.by_start
            .iter()
            .rev()
            .copied()
            .take_while(move |write| write.started_at >= time)
    }

    /// Returns whether the client has observed a write that follows `dependency` in the same
    /// session.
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
