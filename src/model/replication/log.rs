//! The log of a namespace with a leader, and how far each replica has followed it.
//!
//! The log lists the changes of the leader's data. The position of a replica is the longest prefix
//! whose writes it holds, however they have reached it. So no message needs to carry a position,
//! and a write that overtakes others counts when they have arrived, too.

use rustc_hash::FxHashMap;

use edgelag_base::{InitialVersions, KeyId, ReplicaIx, Time, Version};

/// A position in the log, like an LSN, a GTID or a bookmark: the number of entries up to it.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct LogPosition(u32);

impl LogPosition {
    /// Before the first write. Every replica has reached it.
    pub const START: LogPosition = LogPosition(0);

    /// The position this many entries earlier, or the start.
    pub(super) const fn earlier_by(self, entries: u32) -> LogPosition {
        LogPosition(self.0.saturating_sub(entries))
    }
}

/// How far a replica must have followed the log.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct LogTarget {
    /// It must have applied all entries up to here.
    pub position: LogPosition,
    /// It must have had contact with the leader after this time. Otherwise it cannot know whether
    /// it lacks anything.
    pub(crate) contact_after: Time,
}

impl From<LogPosition> for LogTarget {
    /// A target that needs no contact with the leader.
    fn from(position: LogPosition) -> LogTarget {
        LogTarget {
            position,
            contact_after: Time::MIN,
        }
    }
}

/// A write that the leader has applied.
#[derive(Clone, Copy, Debug)]
struct Entry {
    at: Time,
    key: KeyId,
    version: Version,
    /// Whether it was overtaken, or a later leader lacked it. It keeps its slot, so that positions
    /// keep their meaning, but nobody waits for it.
    is_dropped: bool,
}

/// How far one replica has followed the log.
#[derive(Clone, Copy, Debug)]
struct Progress {
    position: LogPosition,
    /// Since when it has not heard from the leader; [`Time::NEVER`] while it does.
    disconnected_at: Time,
}

/// The writes in the order in which the leader has applied them, and the progress of each replica.
#[derive(Clone, Debug)]
pub struct Log {
    leader: ReplicaIx,
    /// The version of each key before the first entry.
    initial: InitialVersions,
    entries: Vec<Entry>,
    /// For each written key, the positions of its entries that were not dropped.
    by_key: FxHashMap<KeyId, Vec<LogPosition>>,
    progress: Vec<Progress>,
}

/// Questions.
impl Log {
    /// The longest prefix of the log that a replica has applied.
    pub fn position(&self, replica: ReplicaIx) -> LogPosition {
        self.progress[replica].position
    }

    /// Whether a replica hears from the leader now.
    pub fn has_contact(&self, replica: ReplicaIx) -> bool {
        self.progress[replica].disconnected_at == Time::NEVER
    }

    /// Whether a replica has followed the log as far as `target` demands.
    pub fn has_reached(&self, replica: ReplicaIx, target: LogTarget) -> bool {
        let progress = self.progress[replica];
        progress.position >= target.position && progress.disconnected_at > target.contact_after
    }

    /// The position of the write that has created a version, expired or not. `None` if it has not
    /// changed the leader's data, or is lost.
    pub fn find_position(&self, key: KeyId, version: Version) -> Option<LogPosition> {
        let positions = self.positions_for(key);
        let number_at = |&position: &LogPosition| self.entry(position).version.number();

        let index = positions.binary_search_by_key(&version.number(), number_at);
        Some(positions[index.ok()?])
    }

    /// When the leader applied the write that has created a version; `None` as for
    /// [`Log::find_position`].
    pub fn applied_at(&self, key: KeyId, version: Version) -> Option<Time> {
        Some(self.entry(self.find_position(key, version)?).at)
    }

    /// Where the log ended at a time.
    pub(super) fn end_at(&self, at: Time) -> LogPosition {
        LogPosition(self.entries.partition_point(|entry| entry.at <= at) as u32)
    }

    /// What a replica needs to know the state of a past time.
    pub(super) fn as_of(&self, at: Time) -> LogTarget {
        LogTarget {
            position: self.end_at(at),
            contact_after: at,
        }
    }

    /// The version of a key after all entries up to a position.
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

    /// The entry that ends at a position after the start.
    fn entry(&self, position: LogPosition) -> &Entry {
        &self.entries[position.0 as usize - 1]
    }

    fn positions_for(&self, key: KeyId) -> &[LogPosition] {
        self.by_key.get(&key).map_or(&[], Vec::as_slice)
    }
}

/// Changes. `holds` returns whether the replica in question has a version of a key, or one that
/// replaces it.
impl Log {
    /// An empty log, which all `count` replicas follow.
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

    /// Records whether a replica hears from the leader from `now` on.
    pub(super) fn set_contact(&mut self, replica: ReplicaIx, has_contact: bool, now: Time) {
        let since = &mut self.progress[replica].disconnected_at;
        *since = if has_contact {
            Time::NEVER
        } else {
            now.min(*since)
        };
    }

    /// Appends a change of a replica's data, if the replica leads.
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

    /// Appends a write that reaches the leader after a newer one. It changes no data, but it counts
    /// toward the number of writes by which a follower is behind.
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

    /// A leader that lacks entries is only copying them after the loss of its disk.
    fn can_append(&self, replica: ReplicaIx) -> bool {
        replica == self.leader && self.position(replica) == self.end()
    }

    /// Moves a replica forward, up to the first entry that it lacks.
    pub(super) fn advance(&mut self, replica: ReplicaIx, holds: impl Fn(KeyId, Version) -> bool) {
        let LogPosition(applied) = &mut self.progress[replica].position;

        while let Some(next) = self.entries.get(*applied as usize)
            && (next.is_dropped || holds(next.key, next.version))
        {
            *applied += 1;
        }
    }

    /// Moves a replica back to before the first entry of a key that it no longer holds.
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

    /// Lets a replica continue the log, and drops the entries that it lacks.
    pub(super) fn fail_over_to(
        &mut self,
        leader: ReplicaIx,
        holds: impl Fn(KeyId, Version) -> bool,
    ) {
        self.leader = leader;

        // From the end, because the lacked entries of a key are its last ones.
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
