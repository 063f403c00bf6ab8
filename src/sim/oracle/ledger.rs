//! Records a namespace's commits as they happen, so reads can be checked for staleness mid-trial.

use edgelag_base::{Duration, KeyId, KeyMap, Time, Version};

use super::commits::{Commit, CommitLog};
use super::read_check::{ReadCheck, check, newest_committed};
use super::write_order::{Ordinal, WriteOrder};

/// The commit times recorded so far for every version of every key.
///
/// The ledger first *issues* a version to a write. The write is then pending until it *commits*,
/// which may never happen.
///
/// Old commits can be [garbage collected](Ledger::free_before). Queries about retained versions are
/// unaffected, but queries that depend on a freed commit return wrong results. Use
/// [`Ledger::needs_freed`] to detect them.
#[derive(Default)]
pub(crate) struct Ledger {
    histories: KeyMap<KeyHistory>,
    order: WriteOrder,
    /// Total commits freed across all keys.
    freed: u64,
    has_freed_too_early: bool,
}

/// A version that was garbage collected from a [`Ledger`].
#[derive(Clone, Copy, Debug)]
pub(crate) struct FreedVersion {
    /// See [`Version::number`].
    pub(crate) number: u32,
    /// The commit time, or `None` if the version was still pending or was discarded due to clock
    /// skew.
    pub(crate) committed: Option<Time>,
}

impl Ledger {
    /// Allocates the next sequential version of `key` for a new write.
    pub(crate) fn issue(&mut self, key: KeyId, is_delete: bool) -> Version {
        let history = self.histories.get_or_insert_with(key, KeyHistory::default);
        history.log.push_pending();

        Version::new(
            history.freed + history.log.commits().len() as u32,
            is_delete,
        )
    }

    /// Allocates a version numbered by `timestamp`, or by the next unused number on a collision.
    /// `started_at` is when the client started the write.
    ///
    /// Don't mix this with [`Ledger::issue`] on the same key.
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

    /// Adds a pending version whose position in the write order is already known, for example from
    /// another ledger.
    pub(crate) fn issue_at(&mut self, key: KeyId, ordinal: Ordinal) {
        self.order.insert(key, ordinal);
        let history = self.histories.get_or_insert_with(key, KeyHistory::default);
        self.has_freed_too_early |= history.may_have_freed(ordinal.anchor);
        history.insert(ordinal);
    }

    /// Returns the ordering of the versions issued so far.
    #[inline]
    pub(crate) fn order(&self) -> &WriteOrder {
        &self.order
    }

    /// Marks `version` as committed at `now`. Commit times must be nondecreasing.
    ///
    /// # Panics
    /// Panics if the version was never issued or has already committed.
    pub(crate) fn commit(&mut self, key: KeyId, version: Version, now: Time) {
        let history = self.histories.get_mut(key).expect("the version was issued");
        let rank = history.rank(&self.order, key, version);

        // If garbage collection freed a version that was still needed, ranks may index the wrong
        // commits, so stop recording.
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

    /// Returns `true` if `version` has committed. The initial version always counts as committed.
    #[inline]
    pub(crate) fn has_committed(&self, key: KeyId, version: Version) -> bool {
        let Some(history) = self.histories.get(key) else {
            return true;
        };

        // Fast path: the newest version is the common case and needs no log access.
        let rank = history.rank(&self.order, key, version);
        rank == 0 || rank == history.newest || !history.log.commits()[rank - 1].is_pending()
    }

    /// Returns `true` if a version newer than `version` has committed.
    pub(crate) fn is_superseded(&self, key: KeyId, version: Version) -> bool {
        self.histories
            .get(key)
            .is_some_and(|history| history.newest > history.rank(&self.order, key, version))
    }

    /// Returns when a newer commit first superseded `version`, or [`Time::NEVER`] if none has.
    pub(crate) fn superseded_at(&self, key: KeyId, version: Version) -> Time {
        let Some(history) = self.histories.get(key) else {
            return Time::NEVER;
        };
        history.first_commit_after(history.rank(&self.order, key, version))
    }

    /// Returns the earliest commit time among `version` and all newer versions, or [`Time::NEVER`]
    /// if none has committed. `version` must come from a write.
    pub(crate) fn reached_at(&self, key: KeyId, version: Version) -> Time {
        let Some(history) = self.histories.get(key) else {
            return Time::NEVER;
        };
        history.first_commit_after(history.rank(&self.order, key, version).saturating_sub(1))
    }

    /// Returns the version number preceding `number`, or 0 for the first write. Skips versions
    /// discarded due to clock skew.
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

    /// Returns the commit times of the versions in the range `(after, up_to]`. Skips versions that
    /// are pending or were discarded due to clock skew.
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

    /// Returns the number of the first version that a stale read missed. `returned` is the version
    /// that was read, and `at` is the earliest missed commit time. Returns `None` if the read only
    /// missed an expiration.
    pub(crate) fn first_missed(&self, key: KeyId, returned: Version, at: Time) -> Option<u32> {
        let history = self.histories.get(key)?;
        let rank = history.rank(&self.order, key, returned);

        let skipped = history.log.commits()[rank..]
            .iter()
            .take_while(|commit| commit.suffix_min == at)
            .position(|commit| commit.at == at)?;
        Some(history.number_at(rank + skipped))
    }

    /// Checks a read of `key` that started at `started_at` and returned `version` at `now`. All
    /// commits up to `now` must already be recorded.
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

    /// Frees the superseded versions older than `oldest`, calling `on_freed` for each. Any that are
    /// still pending are assumed to have failed. Returns the earliest remaining commit time, or
    /// `None` if nothing was freed.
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

    /// Returns `true` if [`Ledger::check`] needs a garbage-collected commit to check this read.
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

    /// Returns `true` if `version` or a higher-numbered version may have been freed.
    pub(crate) fn may_have_freed(&self, key: KeyId, version: Version) -> bool {
        let history = self.histories.get(key);
        history.is_some_and(|history| {
            history.freed > 0 && history.ordinal_rank(Ordinal::from_version(version)) == 0
        })
    }

    /// Returns the number of commits freed so far.
    pub(crate) fn freed(&self) -> u64 {
        self.freed
    }

    /// Returns `true` if issuing or committing a write needed a commit record that was already
    /// freed.
    pub(crate) fn has_freed_too_early(&self) -> bool {
        self.has_freed_too_early
    }

    /// Iterates over the written keys in ascending order, yielding each key's commits in version
    /// order.
    pub(super) fn commits(&self) -> impl Iterator<Item = (KeyId, &[Commit])> {
        let histories = self.histories.iter_sorted();
        histories.map(|(key, history)| (key, history.log.commits()))
    }
}

/// One key's write history. A version's *rank* is its 1-based position among the versions that
/// haven't been freed.
#[derive(Debug, Default)]
struct KeyHistory {
    /// Sorted ordinals for timestamped versions. Empty if versions are numbered sequentially.
    ordinals: Vec<Ordinal>,
    log: CommitLog,
    /// The rank of the newest committed version.
    newest: usize,
    /// The commit time for `newest`, cached so that checking a fresh read doesn't touch the log.
    last_commit: Time,
    /// The number of versions freed from the front of the log.
    freed: u32,
}

impl KeyHistory {
    /// Counts the retained versions up to and including `version`.
    #[inline]
    fn rank(&self, order: &WriteOrder, key: KeyId, version: Version) -> usize {
        if self.ordinals.is_empty() {
            version.number().saturating_sub(self.freed) as usize
        } else {
            self.ordinal_rank(order.ordinal(key, version))
        }
    }

    /// Counts the retained versions up to and including `ordinal`.
    fn ordinal_rank(&self, ordinal: Ordinal) -> usize {
        if self.ordinals.is_empty() {
            ordinal.number.saturating_sub(self.freed) as usize
        } else {
            self.ordinals.partition_point(|&other| other <= ordinal)
        }
    }

    /// Returns the version number at log position `index`.
    fn number_at(&self, index: usize) -> u32 {
        let ordinal = self.ordinals.get(index);
        ordinal.map_or(self.freed + index as u32 + 1, |ordinal| ordinal.number)
    }

    /// Returns the earliest commit time among versions ranked above `rank`.
    fn first_commit_after(&self, rank: usize) -> Time {
        let next = self.log.commits().get(rank);
        next.map_or(Time::NEVER, |next| next.suffix_min)
    }

    /// Returns `true` if a version at or after `timestamp` may have been freed.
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

    /// Returns the newest version committed strictly before `time`.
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

    /// Concurrent writes with timestamps 10, 30, and 20 commit at times 5, 6, and 7. A read of
    /// version 10 is one version behind at time 6 and two behind at time 7. Its earliest missed
    /// commit is at 6.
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

        // Timestamp 20 collides, so it is bumped to 21.
        assert_eq!(ledger.issue_stamped(KEY, 20, false, at(0)).number(), 21);
    }

    /// Four sequential writes get the skewed timestamps 30, 20, 10, and 40. The ledger must order
    /// them by real time, not by timestamp.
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

    /// Commits six versions out of order, with and without timestamps, then frees the first three.
    /// Every read must either get the same result as without garbage collection or be flagged by
    /// `needs_freed`. Reads of versions 4 to 6 must not be flagged once the first of those versions
    /// commits, at time 30.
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
                    freed.push(version.number);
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

    /// Versions 1 and 3 are freed while still pending. Committing one afterward must be reported as
    /// a premature free.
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
