//! The commits of a namespace during the simulation.

use edgelag_base::{Duration, KeyId, KeyMap, Time, Version};

use super::commits::{Commit, CommitLog};
use super::read_check::{ReadCheck, check, newest_committed};
use super::write_order::{Ordinal, WriteOrder};

/// Commit times of all versions of all keys so far.
///
/// A write is first *issued* its version, and *commits* later, or never.
///
/// Old commits can be [freed](Ledger::free_before). Results for the remaining versions stay the
/// same; all others are wrong, which [`Ledger::needs_freed`] reveals.
#[derive(Default)]
pub(crate) struct Ledger {
    histories: KeyMap<KeyHistory>,
    order: WriteOrder,
    /// The number of freed commits.
    freed: u64,
    has_freed_too_early: bool,
}

/// A version that a [`Ledger`] forgets.
#[derive(Clone, Copy, Debug)]
pub(crate) struct FreedVersion {
    /// See [`Version::number`].
    pub(crate) number: u32,
    /// When it committed; `None` if it has not, or if wrong clocks have discarded it.
    pub(crate) committed: Option<Time>,
}

impl Ledger {
    /// Issues the next version of a key to a new write. `absent` marks a delete.
    pub(crate) fn issue(&mut self, key: KeyId, is_delete: bool) -> Version {
        let history = self.histories.get_or_insert_with(key, KeyHistory::default);
        history.log.push_pending();

        Version::new(
            history.freed + history.log.commits().len() as u32,
            is_delete,
        )
    }

    /// Issues a version whose number is the timestamp `stamp`, to a write that its client has
    /// `begun` at that time. If the key already has that number, the version gets the next free
    /// number. `absent` marks a delete.
    ///
    /// A key must get all its versions from [`Ledger::issue`], or none.
    pub(crate) fn issue_stamped(
        &mut self,
        key: KeyId,
        timestamp: u32,
        is_delete: bool,
        started_at: Time,
    ) -> Version {
        let history = self.histories.get_or_insert_with(key, KeyHistory::default);
        self.has_freed_too_early |= history.may_have_freed(timestamp);

        let mut version = Version::new(timestamp, is_delete);
        while history.contains(self.order.ordinal(key, version)) {
            version = Version::new(version.number() + 1, is_delete);
        }

        let ordinal = match history.newest_before(started_at) {
            Some(earlier) if earlier.anchor > version.number() => {
                self.order.ordinal_after(earlier, version)
            }
            _ => Ordinal::from_version(version),
        };
        self.issue_at(key, ordinal);
        version
    }

    /// Issues the version with this ordinal, such as one that another ledger has issued before.
    pub(crate) fn issue_at(&mut self, key: KeyId, ordinal: Ordinal) {
        self.order.insert(key, ordinal);
        let history = self.histories.get_or_insert_with(key, KeyHistory::default);
        self.has_freed_too_early |= history.may_have_freed(ordinal.anchor);
        history.insert(ordinal);
    }

    /// The order of the versions so far.
    #[inline]
    pub(crate) fn order(&self) -> &WriteOrder {
        &self.order
    }

    /// Commits a version. `now` must not be earlier than previous commits.
    ///
    /// # Panics
    ///
    /// If the version was not issued, or has already committed.
    pub(crate) fn commit(&mut self, key: KeyId, version: Version, now: Time) {
        let history = self.histories.get_mut(key).expect("the version was issued");
        let rank = history.rank(&self.order, key, version);

        // Once a freed version has been needed, ranks can lead to the wrong commits.
        self.has_freed_too_early |= rank == 0 && history.freed > 0;
        if self.has_freed_too_early {
            return;
        }

        history.log.commit(rank - 1, now);

        if rank > history.newest {
            history.newest = rank;
            history.last_commit = now;
        }
    }

    /// Whether a version has committed. The initial version always has.
    #[inline]
    pub(crate) fn has_committed(&self, key: KeyId, version: Version) -> bool {
        let Some(history) = self.histories.get(key) else {
            return true;
        };

        // The usual case, the newest version, is decided without loading its commit.
        let rank = history.rank(&self.order, key, version);
        rank == 0 || rank == history.newest || !history.log.commits()[rank - 1].is_pending()
    }

    /// Whether a later version than `version` has already committed.
    pub(crate) fn is_superseded(&self, key: KeyId, version: Version) -> bool {
        self.histories
            .get(key)
            .is_some_and(|history| history.newest > history.rank(&self.order, key, version))
    }

    /// When the first later version than `version` committed; [`Time::NEVER`] if none has.
    pub(crate) fn superseded_at(&self, key: KeyId, version: Version) -> Time {
        let Some(history) = self.histories.get(key) else {
            return Time::NEVER;
        };
        history.first_commit_after(history.rank(&self.order, key, version))
    }

    /// When a written version or a later one first committed; [`Time::NEVER`] if none has.
    pub(crate) fn reached_at(&self, key: KeyId, version: Version) -> Time {
        let Some(history) = self.histories.get(key) else {
            return Time::NEVER;
        };
        history.first_commit_after(history.rank(&self.order, key, version).saturating_sub(1))
    }

    /// The number of the version that precedes the one with this number; 0 for the first write.
    /// Versions that wrong clocks have discarded do not count.
    pub(crate) fn number_before(&self, key: KeyId, number: u32) -> u32 {
        match self.histories.get(key) {
            Some(history) if !history.ordinals.is_empty() => {
                let earlier = history
                    .ordinals
                    .partition_point(|ordinal| ordinal.anchor < number);
                history.ordinals[..earlier]
                    .last()
                    .map_or(0, |ordinal| ordinal.anchor)
            }
            _ => number.saturating_sub(1),
        }
    }

    /// Returns the commit times of the versions later than `after`, up to and including `up_to`.
    /// Skips versions that clock skew discarded.
    pub(crate) fn commit_times(
        &self,
        key: KeyId,
        after: Version,
        up_to: Version,
    ) -> impl Iterator<Item = Time> {
        self.histories
            .get(key)
            .into_iter()
            .flat_map(move |history| {
                let commits = history.log.commits();
                (history.ordinal_rank(Ordinal::from_version(after))
                    ..history.ordinal_rank(Ordinal::from_version(up_to)))
                    .filter(move |&index| {
                        !history.is_discarded(index) && !commits[index].is_pending()
                    })
                    .map(move |index| commits[index].at)
            })
    }

    /// The number of the first version that a stale read of `returned` has missed, which committed
    /// `at` that time. `None` if it has missed only an expiry.
    pub(crate) fn first_missed(&self, key: KeyId, returned: Version, at: Time) -> Option<u32> {
        let history = self.histories.get(key)?;
        let rank = history.rank(&self.order, key, returned);

        let skipped = history.log.commits()[rank..]
            .iter()
            .take_while(|commit| commit.suffix_min == at)
            .position(|commit| commit.at == at)?;
        Some(history.number_at(rank + skipped))
    }

    /// Checks a read of `key` that begins at `invoked` and returns `version` at `now`. The ledger
    /// must know all commits up to `now`.
    pub(crate) fn check(
        &self,
        key: KeyId,
        version: Version,
        started_at: Time,
        now: Time,
    ) -> ReadCheck {
        let Some(history) = self.histories.get(key) else {
            return ReadCheck::UNWRITTEN;
        };
        let returned_rank = history.rank(&self.order, key, version);

        // Fast path: most reads return the newest committed version.
        if returned_rank == history.newest && returned_rank > 0 && history.last_commit <= started_at
        {
            return ReadCheck {
                last_commit: history.last_commit,
                ..ReadCheck::UNWRITTEN
            };
        }

        let commits = history.log.commits();
        let newest = newest_committed(commits, started_at, history.newest);
        check(commits, newest, returned_rank, started_at, now)
    }

    /// Frees the versions before `oldest` that a commit has replaced, and calls `on_freed` with
    /// each. Those that are still pending are taken to have failed. Returns the first commit time
    /// of the remaining versions; `None` if nothing was freed.
    pub(crate) fn free_before(
        &mut self,
        key: KeyId,
        oldest: Version,
        mut on_freed: impl FnMut(FreedVersion),
    ) -> Option<Time> {
        let history = self.histories.get_mut(key)?;
        let rank = history.rank(&self.order, key, oldest);
        let count = rank.min(history.newest).saturating_sub(1);
        if count == 0 {
            return None;
        }

        for (index, commit) in history.log.commits()[..count].iter().enumerate() {
            let took_effect = !commit.is_pending() && !history.is_discarded(index);
            on_freed(FreedVersion {
                number: history.number_at(index),
                committed: took_effect.then_some(commit.at),
            });
        }

        if !history.ordinals.is_empty() {
            history.ordinals.drain(..count);
        }
        history.log.remove_first(count);
        history.newest -= count;
        history.freed += count as u32;
        self.freed += count as u64;

        Some(history.first_commit_after(0))
    }

    /// Whether [`Ledger::check`] would need a freed commit for a read of `version` that began at
    /// `invoked`.
    #[inline]
    pub(crate) fn needs_freed(&self, key: KeyId, version: Version, started_at: Time) -> bool {
        if self.freed > 0
            && let Some(history) = self.histories.get(key)
            && history.freed > 0
        {
            let is_newest_kept = history.last_commit <= started_at;
            return history.rank(&self.order, key, version) == 0
                || (!is_newest_kept && started_at < history.first_commit_after(0));
        }
        false
    }

    /// Whether the version, or one with a greater number, may have been freed.
    pub(crate) fn may_have_freed(&self, key: KeyId, version: Version) -> bool {
        let history = self.histories.get(key);
        history.is_some_and(|history| {
            history.freed > 0 && history.ordinal_rank(Ordinal::from_version(version)) == 0
        })
    }

    /// The number of commits that have been freed.
    pub(crate) fn freed(&self) -> u64 {
        self.freed
    }

    /// Whether a write has needed a freed commit.
    pub(crate) fn has_freed_too_early(&self) -> bool {
        self.has_freed_too_early
    }

    /// The written keys in ascending order, each with its commits in the order of versions.
    pub(super) fn commits(&self) -> impl Iterator<Item = (KeyId, &[Commit])> {
        let histories = self.histories.iter_sorted();
        histories.map(|(key, history)| (key, history.log.commits()))
    }
}

/// The writes of one key. Ranks count only the versions that have not been freed.
#[derive(Debug, Default)]
struct KeyHistory {
    /// The ordinals of the versions in ascending order, if their numbers are timestamps. If the
    /// versions are simply numbered 1, 2, 3, …, the list stays empty.
    ordinals: Vec<Ordinal>,
    log: CommitLog,
    /// The rank of the newest committed version.
    newest: usize,
    /// When that version committed. A copy, so that checking a fresh read does not load the log.
    last_commit: Time,
    /// The number of freed versions, which came before all others.
    freed: u32,
}

impl KeyHistory {
    /// The number of versions up to and including `version`.
    #[inline]
    fn rank(&self, order: &WriteOrder, key: KeyId, version: Version) -> usize {
        if self.ordinals.is_empty() {
            version.number().saturating_sub(self.freed) as usize
        } else {
            self.ordinal_rank(order.ordinal(key, version))
        }
    }

    /// The number of versions up to and including an ordinal.
    fn ordinal_rank(&self, ordinal: Ordinal) -> usize {
        if self.ordinals.is_empty() {
            ordinal.number.saturating_sub(self.freed) as usize
        } else {
            self.ordinals.partition_point(|&other| other <= ordinal)
        }
    }

    /// The number of the version whose commit has this index.
    fn number_at(&self, index: usize) -> u32 {
        let ordinal = self.ordinals.get(index);
        ordinal.map_or(self.freed + index as u32 + 1, |ordinal| ordinal.number)
    }

    /// The earliest commit of a version with a greater rank.
    fn first_commit_after(&self, rank: usize) -> Time {
        let next = self.log.commits().get(rank);
        next.map_or(Time::NEVER, |next| next.suffix_min)
    }

    /// Whether a freed version may have this time stamp, or a later one.
    fn may_have_freed(&self, timestamp: u32) -> bool {
        self.freed > 0
            && self
                .ordinals
                .first()
                .is_some_and(|first| timestamp <= first.anchor)
    }

    fn contains(&self, ordinal: Ordinal) -> bool {
        self.ordinals.binary_search(&ordinal).is_ok()
    }

    fn is_discarded(&self, index: usize) -> bool {
        let ordinal = self.ordinals.get(index);
        ordinal.is_some_and(|ordinal| ordinal.superseded_by().is_some())
    }

    /// The newest version that had committed before a time.
    fn newest_before(&self, time: Time) -> Option<Ordinal> {
        let just_before = time.earlier_by(Duration::from_nanos(1));
        let rank = newest_committed(self.log.commits(), just_before, self.newest);
        Some(self.ordinals[rank.checked_sub(1)?])
    }

    fn insert(&mut self, ordinal: Ordinal) {
        let index = self.ordinals.partition_point(|&other| other < ordinal);
        self.ordinals.insert(index, ordinal);
        self.log.insert_pending(index);
        if index < self.newest {
            self.newest += 1;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const KEY: KeyId = KeyId(0);

    fn at(nanos: u64) -> Time {
        Time::ZERO + Duration::from_nanos(nanos)
    }

    /// Concurrent writes with timestamps 10, 30 and then 20 commit at 5, 6 and 7. A read of 10
    /// misses one version at 6 and two at 7, the first at 6.
    #[test]
    fn inserts_timestamp_between_existing_versions() {
        let mut ledger = Ledger::default();
        let first = ledger.issue_stamped(KEY, 10, false, at(0));
        let last = ledger.issue_stamped(KEY, 30, false, at(0));
        ledger.commit(KEY, first, at(5));
        ledger.commit(KEY, last, at(6));

        let between = ledger.issue_stamped(KEY, 20, false, at(0));
        assert!(ledger.is_superseded(KEY, between));
        assert!(!ledger.is_superseded(KEY, last));
        assert_eq!(ledger.check(KEY, first, at(6), at(6)).behind, 1);

        ledger.commit(KEY, between, at(7));
        let read_check = ledger.check(KEY, first, at(7), at(7));
        assert_eq!(read_check.behind, 2);
        assert_eq!(read_check.first_missed, at(6));
        assert_eq!(ledger.check(KEY, between, at(7), at(7)).behind, 1);
        assert_eq!(ledger.check(KEY, last, at(7), at(7)).behind, 0);

        // The timestamp is taken, so the next one is used.
        assert_eq!(ledger.issue_stamped(KEY, 20, false, at(0)).number(), 21);
    }

    /// Version 30 commits at 5. Writes that begin at 6 and 8 get the timestamps 20 and 10, and
    /// commit at 7 and 9. In real time the order is 30, 20, 10, and then comes 40.
    #[test]
    fn discarded_write_orders_after_earlier_commits() {
        let mut ledger = Ledger::default();
        let mut write = |timestamp, started_at| {
            let version = ledger.issue_stamped(KEY, timestamp, false, at(started_at));
            ledger.commit(KEY, version, at(started_at + 1));
            version
        };
        let versions = [write(30, 4), write(20, 6), write(10, 8), write(40, 10)];

        let behind =
            |time| versions.map(|version| ledger.check(KEY, version, at(time), at(20)).behind);
        assert_eq!(behind(9), [2, 1, 0, 0]);
        assert_eq!(behind(11), [3, 2, 1, 0]);

        assert_eq!(ledger.first_missed(KEY, versions[0], at(7)), Some(20));
        assert_eq!(ledger.first_missed(KEY, versions[1], at(9)), Some(10));
        assert_eq!(ledger.first_missed(KEY, versions[2], at(11)), Some(40));
        assert_eq!(ledger.issue_stamped(KEY, 20, false, at(12)).number(), 21);
    }

    /// Six versions commit out of order, with and without time stamps. After garbage collection,
    /// each read has the verdict of a ledger that keeps everything, or else the ledger notices. It
    /// never complains about version 4 and later ones from 30 on, when the first of them committed.
    #[test]
    fn gc_never_silently_changes_read_checks() {
        let build_ledger = |is_stamped: bool| {
            let mut ledger = Ledger::default();
            for number in 1..=6 {
                if is_stamped {
                    ledger.issue_stamped(KEY, number, false, at(0));
                } else {
                    ledger.issue(KEY, false);
                }
            }
            for (number, time) in [(2, 10), (1, 20), (5, 30), (3, 40), (4, 50), (6, 60)] {
                ledger.commit(KEY, Version::present(number), at(time));
            }
            ledger
        };

        for is_stamped in [false, true] {
            for (number, time) in (0..=6).flat_map(|n| (0..14).map(move |t| (n, at(5 * t)))) {
                let mut gc_ledger = build_ledger(is_stamped);
                let mut freed = Vec::new();
                gc_ledger.free_before(KEY, Version::present(4), |version| {
                    freed.push(version.number)
                });
                assert_eq!(freed, [1, 2, 3]);

                let version = Version::present(number);
                let needs_freed = gc_ledger.needs_freed(KEY, version, time);
                assert_eq!(needs_freed, number < 4 || time < at(30));
                if !needs_freed {
                    let expected = build_ledger(is_stamped).check(KEY, version, time, time);
                    assert_eq!(gc_ledger.check(KEY, version, time, time), expected);
                }
            }
        }
    }

    /// Of four versions, the first and the third fail. If one commits after all, it is too late.
    #[test]
    fn frees_uncommitted_writes() {
        let mut ledger = Ledger::default();
        let versions = [(); 4].map(|()| ledger.issue(KEY, false));
        ledger.commit(KEY, versions[1], at(10));
        ledger.commit(KEY, versions[3], at(20));

        let mut commits = Vec::new();
        ledger.free_before(KEY, versions[3], |freed| commits.push(freed.committed));
        assert_eq!(commits, [None, Some(at(10)), None]);
        assert!(!ledger.has_freed_too_early());

        ledger.commit(KEY, versions[2], at(30));
        assert!(ledger.has_freed_too_early());
    }

    #[test]
    fn pending_version_read_is_ahead_and_fresh() {
        let mut ledger = Ledger::default();
        let pending = ledger.issue(KEY, false);

        let read_check = ledger.check(KEY, pending, at(5), at(5));
        assert!(read_check.ahead && !read_check.is_stale());
    }
}
