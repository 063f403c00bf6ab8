//! A TTL cache for key listings.

use std::collections::BTreeMap;

use edgelag_base::Time;

use super::client::{ListQuery, Page};

/// Maximum number of cached pages per session.
const MAX_PAGES: usize = 100;

/// Cached listing pages for all locations, keyed by query.
#[derive(Debug, Default)]
pub(super) struct ListCache(BTreeMap<ListQuery, CachedPage>);

#[derive(Debug)]
struct CachedPage {
    page: Page,
    expires_at: Time,
}

impl ListCache {
    /// Evicts expired pages, then returns the cached page for `query`, if any.
    pub(super) fn get(&mut self, query: &ListQuery, now: Time) -> Option<Page> {
        self.0.retain(|_, entry| now < entry.expires_at);
        self.0.get(query).map(|entry| entry.page.clone())
    }

    /// Caches `page` until `expires_at`. Does nothing if the cache is full.
    pub(super) fn insert(&mut self, query: ListQuery, page: Page, expires_at: Time) {
        if self.0.len() < MAX_PAGES {
            self.0.insert(query, CachedPage { page, expires_at });
        }
    }
}
