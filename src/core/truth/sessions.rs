//! Violations of the four session guarantees (D. Terry et al., Session guarantees for weakly consistent replicated
//! data, PDIS 1994), found after all operations have completed.
//!
//! Operation a of a client precedes its operation b if a had completed when b began. Versions of a key are ranked by
//! their position in the order of writes. An operation on key k with a version of rank v violates:
//!
//! - *read your writes*, if it is a read and the client had written a version of k with a higher rank;
//! - *monotonic reads*, if it is a read and the client had read a version of k with a higher rank;
//! - *monotonic writes*, if it is a write and the client had written a version of k with a higher rank. Also if it is a
//!   read, the client had read a write of another client, and that client had earlier written k with a higher rank;
//! - *writes follow reads*, if it is a write and the client had read a version of k with a higher rank. Also if it is a
//!   read, the client had read a write of another client, and that client had earlier read k with a higher rank.

use std::cmp::Reverse;
use std::collections::BinaryHeap;

use rustc_hash::{FxHashMap, FxHashSet};

use super::guarantees::{Guarantee, ViolatedGuarantees};
use crate::base::{KeyId, LocationIx, PopulationIx, Time};

/// A client that performs operations in sequence: a user with a session, or a client with a single operation.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
pub struct Client {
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
    pub client: Client,
    /// Whether it is a write.
    pub writes: bool,
    /// The key within the namespace.
    pub key: KeyId,
    /// Rank of the version that it returned or wrote, in the key's order of writes; 0 is the initial value.
    pub rank: u32,
    /// Start time.
    pub begun: Time,
    /// Completion time.
    pub ended: Time,
}

/// The guarantees that each step of a history violated, in the order of the history.
pub fn find_violations(steps: &[SessionOp]) -> Vec<ViolatedGuarantees> {
    find_violations_within(steps, usize::MAX).0
}

/// Like [`find_violations`], but stops comparing reads with the steps of other clients after about `limit` comparisons,
/// whose number can be quadratic. Also returns whether the result is complete.
pub fn find_violations_within(steps: &[SessionOp], mut limit: usize) -> (Vec<ViolatedGuarantees>, bool) {
    let mut violations = vec![ViolatedGuarantees::default(); steps.len()];
    // Only a step behind others can violate a guarantee.
    let newest = newest_so_far(steps);
    let behind = steps.iter().zip(&newest).filter(|(step, newest)| step.rank < **newest);
    let keys: FxHashSet<KeyId> = behind.map(|(step, _)| step.key).collect();
    if keys.is_empty() {
        return (violations, true);
    }
    let sessions = sessions(steps);
    let mut accesses = Accesses::default();
    let mut writers = FxHashMap::default();
    for (session, indices) in sessions.iter().enumerate() {
        check_own_steps(steps, session as u32, (indices, &keys), &mut accesses, &mut violations);
        for (position, &index) in indices.iter().enumerate() {
            let SessionOp { writes, key, rank, .. } = steps[index];
            if writes {
                writers.insert((key, rank), Write { session: session as u32, at: position as u32 });
            }
        }
    }
    accesses.values_mut().for_each(|accesses| sort(accesses));
    let mut seen = SeenWrites::new(sessions.len());
    for (session, indices) in sessions.iter().enumerate() {
        let reads = indices.iter().copied().filter(|&index| !steps[index].writes);
        let mut in_progress = InProgress::new();
        seen.clear();
        for index in reads {
            let read = steps[index];
            while let Some(earlier) = pop_completed(&mut in_progress, read.begun) {
                let SessionOp { key, rank, .. } = steps[earlier];
                let write = writers.get(&(key, rank)).filter(|write| write.session != session as u32);
                write.into_iter().for_each(|&write| seen.add(write));
            }
            in_progress.push(Reverse((read.ended, index)));
            if read.rank < newest[index] && !seen.sessions.is_empty() {
                let accesses = accesses.get(&read.key).map_or(&[][..], Vec::as_slice);
                let compared = check_seen_writes(read, accesses, &seen, &mut violations[index]);
                let Some(rest) = limit.checked_sub(compared) else { return (violations, false) };
                limit = rest;
            }
        }
    }
    (violations, true)
}

/// The indices of each client's steps in order. Omits clients with a single step: they cannot violate a guarantee or
/// cause a violation.
fn sessions(steps: &[SessionOp]) -> Vec<Vec<usize>> {
    let mut sessions: Vec<Vec<usize>> = Vec::new();
    let mut numbers = FxHashMap::default();
    for (index, step) in steps.iter().enumerate() {
        let number = *numbers.entry(step.client).or_insert(sessions.len());
        if number == sessions.len() {
            sessions.push(Vec::new());
        }
        sessions[number].push(index);
    }
    sessions.retain(|indices| indices.len() > 1);
    for indices in &mut sessions {
        indices.sort_by_key(|&index| (steps[index].begun, steps[index].ended));
    }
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
    /// What a read violates if it misses this version although it has seen a later write of the session.
    guarantee: Guarantee,
}

/// The accesses of all sessions by key, in order of `ended`.
type Accesses = FxHashMap<KeyId, Vec<Access>>;

fn sort(accesses: &mut [Access]) {
    accesses.sort_unstable_by_key(|access| access.ended);
    let mut newest = 0;
    for access in accesses {
        newest = access.rank.max(newest);
        access.newest = newest;
    }
}

/// Finds violations with regard to the client's own steps, and records these steps in `accesses`. Both only for `keys`.
fn check_own_steps(
    steps: &[SessionOp],
    session: u32,
    (indices, keys): (&[usize], &FxHashSet<KeyId>),
    accesses: &mut Accesses,
    violations: &mut [ViolatedGuarantees],
) {
    let mut in_progress = InProgress::new();
    // The highest ranks that the client has read and written.
    let mut highest: FxHashMap<KeyId, [u32; 2]> = FxHashMap::default();
    for (position, &index) in indices.iter().enumerate() {
        let step = steps[index];
        while let Some(earlier) = pop_completed(&mut in_progress, step.begun) {
            let SessionOp { writes, key, rank, ended, .. } = steps[earlier];
            let highest = &mut highest.entry(key).or_default()[usize::from(writes)];
            if rank > *highest {
                *highest = rank;
                let guarantee =
                    if writes { Guarantee::MonotonicWrites } else { Guarantee::WritesFollowReads };
                let access = Access { ended, session, before: position as u32, rank, newest: 0, guarantee };
                accesses.entry(key).or_default().push(access);
            }
        }
        if !keys.contains(&step.key) {
            continue;
        }
        let guarantees = match step.writes {
            false => [Guarantee::MonotonicReads, Guarantee::ReadYourWrites],
            true => [Guarantee::WritesFollowReads, Guarantee::MonotonicWrites],
        };
        let highest = highest.get(&step.key).copied().unwrap_or_default();
        for (guarantee, _) in guarantees.into_iter().zip(highest).filter(|&(_, highest)| highest > step.rank)
        {
            violations[index].add(guarantee);
        }
        in_progress.push(Reverse((step.ended, index)));
    }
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
        SeenWrites { last_seen: vec![0; sessions], sessions: Vec::new() }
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
        self.sessions.drain(..).for_each(|session| self.last_seen[session as usize] = 0);
    }
}

/// Finds violations by a read with regard to earlier steps of the clients whose writes the reader has seen. Such steps
/// had completed when the read began. Returns the number of comparisons.
fn check_seen_writes(
    read: SessionOp,
    accesses: &[Access],
    seen: &SeenWrites,
    violations: &mut ViolatedGuarantees,
) -> usize {
    let first = accesses.partition_point(|access| access.newest <= read.rank);
    let newer = accesses[first..].iter().take_while(|access| access.ended <= read.begun);
    let mut compared = 0;
    for access in newer {
        compared += 1;
        if access.rank > read.rank && seen.last_seen(access.session).is_some_and(|last| last >= access.before)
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

fn newest_so_far(steps: &[SessionOp]) -> Vec<u32> {
    let mut order: Vec<usize> = (0..steps.len()).collect();
    order.sort_by_key(|&index| steps[index].begun);
    let mut newest: FxHashMap<KeyId, u32> = FxHashMap::default();
    let mut so_far = vec![0; steps.len()];
    let same_start = |a: &usize, b: &usize| steps[*a].begun == steps[*b].begun;
    for simultaneous in order.chunk_by(same_start) {
        for &index in simultaneous {
            let SessionOp { key, rank, .. } = steps[index];
            let newest = newest.entry(key).or_default();
            *newest = rank.max(*newest);
        }
        simultaneous.iter().for_each(|&index| so_far[index] = newest[&steps[index].key]);
    }
    so_far
}
