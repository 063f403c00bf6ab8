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

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use rustc_hash::FxHashMap;

use super::guarantees::{Guarantee, ViolatedGuarantees};
use crate::base::{KeyId, LocationIx, PopulationIx, Time};

/// A client that performs operations in sequence: a user with a session, or a client with a single
/// operation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub struct ClientId {
    /// Its population.
    pub population: PopulationIx,
    /// Its home location.
    pub home: LocationIx,
    /// Its number within that population and location.
    pub number: u32,
}

/// A completed read or write, as seen by its client.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct SessionOp {
    /// The client.
    pub client: ClientId,
    /// Whether it is a write.
    pub writes: bool,
    /// The key within the namespace.
    pub key: KeyId,
    /// Rank of the version that it returned or wrote, in the key's order of writes; 0 is the
    /// initial value.
    pub rank: u32,
    /// Start time.
    pub begun: Time,
    /// Completion time.
    pub ended: Time,
}

/// The result of a search that may have stopped early.
#[derive(Clone, Debug)]
pub struct Violations {
    /// The guarantees that each operation violated, in the order of the history.
    pub violated: Vec<ViolatedGuarantees>,
    /// Whether the search was finished. If not, there may be further violations.
    pub is_complete: bool,
}

/// The guarantees that each step of a history violated, in the order of the history.
pub fn find_violations(steps: &[SessionOp]) -> Vec<ViolatedGuarantees> {
    find_violations_within(steps, usize::MAX).violated
}

/// Like [`find_violations`], but stops comparing reads with the steps of other clients after about
/// `limit` comparisons, whose number can be quadratic. Also returns whether the result is complete.
pub fn find_violations_within(steps: &[SessionOp], mut limit: usize) -> Violations {
    let mut violations = vec![ViolatedGuarantees::default(); steps.len()];
    let (all, keys) = numbered(steps);
    // Only a step behind others can violate a guarantee.
    let mut histories = vec![KeyAccesses::default(); keys];
    all.iter()
        .for_each(|step| histories[step.key as usize].is_missed |= step.is_behind);
    if !histories.iter().any(|key| key.is_missed) {
        return Violations {
            violated: violations,
            is_complete: true,
        };
    }
    let sessions = sessions(steps, all);
    let mut writers = FxHashMap::default();
    for (session, own) in (0..).zip(&sessions) {
        check_own_steps(session, own, &mut histories, &mut violations);
        let writes = (0..).zip(own).filter(|(_, step)| step.writes);
        writers.extend(writes.map(|(at, step)| ((step.key, step.rank), Write { session, at })));
    }
    histories.iter_mut().for_each(|key| sort(&mut key.accesses));
    let (mut seen, mut in_progress) = (SeenWrites::new(sessions.len()), InProgress::new());
    for (session, own) in (0..).zip(&sessions) {
        in_progress.clear();
        seen.clear();
        for (position, read) in own.iter().enumerate().filter(|(_, step)| !step.writes) {
            while let Some(earlier) = pop_completed(&mut in_progress, read.begun) {
                let write = writers.get(&(own[earlier].key, own[earlier].rank));
                write
                    .into_iter()
                    .filter(|write| write.session != session)
                    .for_each(|&write| seen.add(write));
            }
            in_progress.push(Reverse((read.ended, position)));
            if read.is_behind && !seen.sessions.is_empty() {
                let accesses = &histories[read.key as usize].accesses;
                let compared =
                    check_seen_writes(read, accesses, &seen, &mut violations[read.index as usize]);
                let Some(rest) = limit.checked_sub(compared) else {
                    return Violations {
                        violated: violations,
                        is_complete: false,
                    };
                };
                limit = rest;
            }
        }
    }
    Violations {
        violated: violations,
        is_complete: true,
    }
}

/// A [`SessionOp`] without its client.
#[derive(Clone, Copy, Debug)]
struct Step {
    begun: Time,
    ended: Time,
    /// Its index in the history.
    index: u32,
    /// Keys are numbered without gaps.
    key: u32,
    rank: u32,
    writes: bool,
    /// Whether a step with a higher rank of the key began earlier or at the same time.
    is_behind: bool,
}

/// The steps in order of their start, and the number of their keys.
fn numbered(steps: &[SessionOp]) -> (Vec<Step>, usize) {
    let mut keys = FxHashMap::default();
    let step = |(
        index,
        &SessionOp {
            writes,
            key,
            rank,
            begun,
            ended,
            ..
        },
    )| {
        let next = keys.len() as u32;
        Step {
            begun,
            ended,
            index,
            key: *keys.entry(key).or_insert(next),
            rank,
            writes,
            is_behind: false,
        }
    };
    let mut all: Vec<Step> = (0..).zip(steps).map(step).collect();
    all.sort_by_key(|step| (step.begun, step.ended));
    let mut newest = vec![0; keys.len()];
    for simultaneous in all.chunk_by_mut(|a, b| a.begun == b.begun) {
        simultaneous
            .iter()
            .for_each(|it| newest[it.key as usize] = it.rank.max(newest[it.key as usize]));
        simultaneous
            .iter_mut()
            .for_each(|it| it.is_behind = it.rank < newest[it.key as usize]);
    }
    (all, keys.len())
}

/// Each client's steps in order. Omits clients with a single step: they cannot violate a guarantee
/// or cause a violation.
fn sessions(steps: &[SessionOp], all: Vec<Step>) -> Vec<Vec<Step>> {
    let mut sessions: Vec<Vec<Step>> = Vec::new();
    let mut numbers = FxHashMap::default();
    for step in all {
        let number = *numbers
            .entry(steps[step.index as usize].client)
            .or_insert(sessions.len());
        match sessions.get_mut(number) {
            Some(own) => own.push(step),
            None => sessions.push(vec![step]),
        }
    }
    sessions.retain(|own| own.len() > 1);
    sessions
}

/// A write: its session and its position in that session.
#[derive(Clone, Copy, Debug)]
struct Write {
    session: u32,
    at: u32,
}

/// Steps in progress, the earliest completion first.
type InProgress = BinaryHeap<Reverse<(Time, usize)>>;

/// Removes the next step that has completed at `now`.
fn pop_completed(in_progress: &mut InProgress, now: Time) -> Option<usize> {
    let Reverse((ended, _)) = in_progress.peek()?;
    if *ended > now {
        return None;
    }
    in_progress.pop().map(|Reverse((_, index))| index)
}

/// A completed step that raised the highest rank that its session had read or written of the key.
#[derive(Clone, Copy, Debug)]
struct Access {
    ended: Time,
    session: u32,
    /// The session's first step that began afterwards.
    before: u32,
    rank: u32,
    /// The highest rank of the key in any session until `ended`.
    newest: u32,
    /// What a read violates if it misses this version although it has seen a later write of the
    /// session.
    guarantee: Guarantee,
}

/// What all sessions have done with a key.
#[derive(Clone, Debug, Default)]
struct KeyAccesses {
    /// Whether any step is behind others. If not, the rest stays empty.
    is_missed: bool,
    /// In order of `ended`, after [`sort`].
    accesses: Vec<Access>,
    /// The highest ranks that the current session has read and written.
    highest: [u32; 2],
}

fn sort(accesses: &mut [Access]) {
    accesses.sort_unstable_by_key(|access| access.ended);
    let mut newest = 0;
    for access in accesses {
        newest = access.rank.max(newest);
        access.newest = newest;
    }
}

/// Finds violations with regard to the client's own steps, and records these steps as accesses of
/// their keys.
fn check_own_steps(
    session: u32,
    own: &[Step],
    keys: &mut [KeyAccesses],
    violations: &mut [ViolatedGuarantees],
) {
    let mut in_progress = InProgress::new();
    for (position, step) in own.iter().enumerate() {
        while let Some(earlier) = pop_completed(&mut in_progress, step.begun) {
            let Step {
                writes,
                key,
                rank,
                ended,
                ..
            } = own[earlier];
            let KeyAccesses {
                accesses, highest, ..
            } = &mut keys[key as usize];
            if rank > highest[usize::from(writes)] {
                highest[usize::from(writes)] = rank;
                let guarantee = if writes {
                    Guarantee::MonotonicWrites
                } else {
                    Guarantee::WritesFollowReads
                };
                accesses.push(Access {
                    ended,
                    session,
                    before: position as u32,
                    rank,
                    newest: 0,
                    guarantee,
                });
            }
        }
        let KeyAccesses {
            is_missed: true,
            highest,
            ..
        } = keys[step.key as usize]
        else {
            continue;
        };
        let guarantees = if step.writes {
            [Guarantee::WritesFollowReads, Guarantee::MonotonicWrites]
        } else {
            [Guarantee::MonotonicReads, Guarantee::ReadYourWrites]
        };
        for (guarantee, _) in guarantees
            .into_iter()
            .zip(highest)
            .filter(|&(_, highest)| highest > step.rank)
        {
            violations[step.index as usize].add(guarantee);
        }
        in_progress.push(Reverse((step.ended, position)));
    }
    own.iter()
        .for_each(|step| keys[step.key as usize].highest = [0; 2]);
}

/// The last write of each other session that a client has seen.
struct SeenWrites {
    /// Position by session, from 1; 0 if no write was seen.
    last_seen: Vec<u32>,
    /// The sessions with a seen write.
    sessions: Vec<u32>,
}

impl SeenWrites {
    fn new(sessions: usize) -> SeenWrites {
        SeenWrites {
            last_seen: vec![0; sessions],
            sessions: Vec::new(),
        }
    }

    fn add(&mut self, write: Write) {
        let last_seen = &mut self.last_seen[write.session as usize];
        if *last_seen == 0 {
            self.sessions.push(write.session);
        }
        *last_seen = (write.at + 1).max(*last_seen);
    }

    #[inline]
    fn last_seen(&self, session: u32) -> Option<u32> {
        self.last_seen[session as usize].checked_sub(1)
    }

    fn clear(&mut self) {
        self.sessions
            .drain(..)
            .for_each(|session| self.last_seen[session as usize] = 0);
    }
}

/// Finds violations by a read with regard to earlier steps of the clients whose writes the reader
/// has seen. Such steps had completed when the read began. Returns the number of comparisons.
fn check_seen_writes(
    read: &Step,
    accesses: &[Access],
    seen: &SeenWrites,
    violations: &mut ViolatedGuarantees,
) -> usize {
    let first = accesses.partition_point(|access| access.newest <= read.rank);
    let newer = accesses[first..]
        .iter()
        .take_while(|access| access.ended <= read.begun);
    let mut compared = 0;
    for access in newer {
        compared += 1;
        if access.rank > read.rank
            && seen
                .last_seen(access.session)
                .is_some_and(|last| last >= access.before)
        {
            violations.add(access.guarantee);
            if violations.contains(Guarantee::MonotonicWrites)
                && violations.contains(Guarantee::WritesFollowReads)
            {
                break;
            }
        }
    }
    compared
}
