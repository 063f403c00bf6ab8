//! Invalidation: writes send purge messages that remove cached entries or let them expire.

use super::spec::PurgeSpec;
use super::ttl_cache::Cache;
use crate::base::{KeyId, Time};

/// Number of cache lines that a sequential scan reads in the time of one lookup by key.
const LINES_PER_LOOKUP: usize = 16;

impl<F: Copy + PartialEq> Cache<F> {
    /// Handles a purge at `now` after a write of `written`, one of `count` keys. Removes the
    /// entries, or lets them expire if the purge is soft, and adds their keys to `purged`. With
    /// leases, fetches in progress for these keys will not be stored.
    pub fn purge(
        &mut self,
        rules: &PurgeSpec,
        written: KeyId,
        count: usize,
        now: Time,
        purged: &mut Vec<KeyId>,
    ) {
        let purged_keys = rules.by.keys(written, count);
        let are_few =
            purged_keys.len() == 1 || purged_keys.len() < self.entries.lines() / LINES_PER_LOOKUP;
        if rules.soft || are_few {
            for key in purged_keys {
                if rules.lease && self.is_fetching(key) {
                    self.passed_writes.insert(key, Time::NEVER);
                }
                if let Some(entry) = self.entries.get(key) {
                    if rules.soft {
                        self.expire(key, entry.expires.min(now))
                    } else {
                        self.entries.remove(key)
                    }
                    purged.push(key);
                }
            }
            return;
        }
        let tags = rules.by.tags(count) as u32;
        let has_same_tag = |key: KeyId| key.0 % tags == written.0 % tags;
        self.entries
            .remove_all(has_same_tag, |key| purged.push(key));
        if rules.lease {
            let fetched = self.fetches.keys().filter(|&key| has_same_tag(key));
            self.passed_writes
                .extend(fetched.map(|key| (key, Time::NEVER)));
        }
    }
}
