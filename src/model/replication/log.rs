//! Tracks the leader's replication log and how far each replica has caught up.
//!
//! The log records every change to the leader's data. A replica's position is the longest prefix it
//! holds, no matter how the writes got there, so messages don't need to carry positions. For
//! example, a replica with entries 1, 2, and 4 is at position 2, and jumps to 4 when entry 3
//! arrives.

use rustc_hash::FxHashMap;

use edgelag_base::{InitialVersions, KeyId, ReplicaIx, Time, Version};

/// A log offset, counted in entries. It plays the role of an LSN, GTID, or bookmark.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct LogPosition(u32);

impl LogPosition {
    /// The position before the first write, which every replica has trivially reached.
    pub const START: LogPosition = LogPosition(0);

    /// Steps back by `entries`, saturating at the start of the log.
    pub(super) const fn earlier_by(self, entries: u32) -> LogPosition {
        LogPosition(self.0.saturating_sub(entries))
    }
}

/// The conditions that a replica must meet to count as caught up.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LogTarget {
    /// The replica must have applied every entry up to this position.
    pub position: LogPosition,
    /// The replica must have heard from the leader after this time. Otherwise, it can't tell
    /// whether it is missing entries.
    pub(crate) contact_after: Time,
}

impl From<LogPosition> for LogTarget {
    /// Creates a catch-up target that only requires reaching `position`.
    fn from(position: LogPosition) -> LogTarget {
        LogTarget {
            position,
            contact_after: Time::MIN,
        }
    }
}

/// A write in the leader's log.
#[derive(Clone, Copy, Debug)]
struct Entry {
    at: Time,
    key: KeyId,
    version: Version,
    /// True if the write reached the leader after a newer one, or was lost in a failover. The entry
    /// stays in place to keep positions stable, but replicas skip it.
    is_dropped: bool,
}

/// One replica's replication progress.
#[derive(Clone, Copy, Debug)]
struct Progress {
    position: LogPosition,
    /// The time at which the replica lost contact with the leader, or [`Time::NEVER`] while it is
    /// connected.
    disconnected_at: Time,
}

/// The leader's writes in apply order, plus each replica's progress through them.
#[derive(Clone, Debug)]
pub struct Log {
    leader: ReplicaIx,
    /// Each key's version at the start of the log.
    initial: InitialVersions,
    entries: Vec<Entry>,
    /// Entry positions per written key, excluding dropped entries.
    by_key: FxHashMap<KeyId, Vec<LogPosition>>,
    progress: Vec<Progress>,
}

/// Queries.
impl Log {
    /// Returns the end of the longest log prefix that `replica` has applied.
    pub fn position(&self, replica: ReplicaIx) -> LogPosition {
        self.progress[replica].position
    }

    /// Returns whether `replica` is currently in contact with the leader.
    pub fn has_contact(&self, replica: ReplicaIx) -> bool {
        self.progress[replica].disconnected_at == Time::NEVER
    }

    /// Returns whether `replica` meets both the position and the leader contact requirement in
    /// `target`.
    pub fn has_reached(&self, replica: ReplicaIx, target: LogTarget) -> bool {
        let progress = self.progress[replica];
        progress.position >= target.position && progress.disconnected_at > target.contact_after
    }

    /// Finds the position of the write that created `version`, ignoring expiration. Returns `None`
    /// if the write never changed the leader's data or was lost.
    pub fn find_position(&self, key: KeyId, version: Version) -> Option<LogPosition> {
        let positions = self.positions_for(key);
        let number_at = |&position: &LogPosition| self.entry(position).version.number();

        let index = positions.binary_search_by_key(&version.number(), number_at);
        Some(positions[index.ok()?])
    }

    /// Returns when the leader applied `version`, or `None` if `find_position` finds no entry for
    /// it.
    pub fn applied_at(&self, key: KeyId, version: Version) -> Option<Time> {
        Some(self.entry(self.find_position(key, version)?).at)
    }

    /// Returns the log's end position as of time `at`.
    pub(super) fn end_at(&self, at: Time) -> LogPosition {
        LogPosition(self.entries.partition_point(|entry| entry.at <= at) as u32)
    }

    /// Returns how far a replica must catch up to serve a read as of time `at`.
    pub(super) fn as_of(&self, at: Time) -> LogTarget {
        LogTarget {
            position: self.end_at(at),
            contact_after: at,
        }
    }

    /// Returns `key`'s version as of `position`, inclusive.
    pub(super) fn version_at(&self, key: KeyId, position: LogPosition) -> Version {
        let positions = self.positions_for(key);
        let written = positions.partition_point(|&written| written <= position);

        match positions[..written].last() {
            Some(&last) => self.entry(last).version,
            None => self.initial.get(key),
        }
    }

    fn end(&self) -> LogPosition {
        LogPosition(self.entries.len() as u32)
    }

    /// Returns the entry at the one-based `position`, which must not be `START`.
    fn entry(&self, position: LogPosition) -> &Entry {
        &self.entries[position.0 as usize - 1]
    }

    fn positions_for(&self, key: KeyId) -> &[LogPosition] {
        self.by_key.get(&key).map_or(&[], Vec::as_slice)
    }
}

/// Mutations. The `holds` callbacks report whether the replica stores a given version or one that
/// supersedes it.
impl Log {
    /// Creates an empty log with every replica caught up and connected.
    pub(super) fn new(leader: ReplicaIx, replica_count: usize, initial: InitialVersions) -> Log {
        let progress = Progress {
            position: LogPosition::START,
            disconnected_at: Time::NEVER,
        };

        Log {
            leader,
            initial,
            entries: Vec::new(),
            by_key: FxHashMap::default(),
            progress: vec![progress; replica_count],
        }
    }

    /// Records whether `replica` is in contact with the leader as of `now`.
    pub(super) fn set_contact(&mut self, replica: ReplicaIx, has_contact: bool, now: Time) {
        let since = &mut self.progress[replica].disconnected_at;
        *since = if has_contact {
            Time::NEVER
        } else {
            now.min(*since)
        };
    }

    /// Appends a write applied at `replica`. Does nothing unless `replica` is the leader and is
    /// caught up.
    pub(super) fn record(&mut self, replica: ReplicaIx, key: KeyId, version: Version, at: Time) {
        if !self.can_append(replica) {
            return;
        }

        self.entries.push(Entry {
            at,
            key,
            version,
            is_dropped: false,
        });
        let end = self.end();
        self.by_key.entry(key).or_default().push(end);
    }

    /// Appends a write that reached the leader after a newer one, unless it is already in the log.
    /// The entry changes no data, but still counts when follower lag is measured in writes.
    pub(super) fn record_superseded(
        &mut self,
        replica: ReplicaIx,
        key: KeyId,
        version: Version,
        at: Time,
    ) {
        if self.can_append(replica) && self.find_position(key, version).is_none() {
            self.entries.push(Entry {
                at,
                key,
                version,
                is_dropped: true,
            });
        }
    }

    /// Returns whether `replica` is the leader and is caught up. A leader falls behind its own log
    /// after a disk loss, and the writes it restores must not be logged twice.
    fn can_append(&self, replica: ReplicaIx) -> bool {
        replica == self.leader && self.position(replica) == self.end()
    }

    /// Advances `replica`'s position until it hits a missing entry.
    pub(super) fn advance(&mut self, replica: ReplicaIx, holds: impl Fn(KeyId, Version) -> bool) {
        let LogPosition(applied) = &mut self.progress[replica].position;

        while let Some(next) = self.entries.get(*applied as usize)
            && (next.is_dropped || holds(next.key, next.version))
        {
            *applied += 1;
        }
    }

    /// Rewinds `replica` to just before the first entry for `key` that it no longer holds.
    pub(super) fn rewind(
        &mut self,
        replica: ReplicaIx,
        key: KeyId,
        holds: impl Fn(KeyId, Version) -> bool,
    ) {
        let positions = self.positions_for(key);
        let held_count =
            positions.partition_point(|&position| holds(key, self.entry(position).version));

        if let Some(&first_missing) = positions.get(held_count) {
            let position = &mut self.progress[replica].position;
            *position = first_missing.earlier_by(1).min(*position);
        }
    }

    /// Promotes `leader` and drops every entry that it is missing.
    pub(super) fn fail_over_to(
        &mut self,
        leader: ReplicaIx,
        holds: impl Fn(KeyId, Version) -> bool,
    ) {
        self.leader = leader;

        // Iterate in reverse to keep removals cheap: the entries to drop are at the tail of each
        // `by_key` list.
        for index in (self.position(leader).0..self.end().0).rev() {
            let entry = &mut self.entries[index as usize];
            if entry.is_dropped || holds(entry.key, entry.version) {
                continue;
            }

            entry.is_dropped = true;
            let positions = self.by_key.entry(entry.key).or_default();
            if let Ok(slot) = positions.binary_search(&LogPosition(index + 1)) {
                positions.remove(slot);
            }
        }
    }
}
