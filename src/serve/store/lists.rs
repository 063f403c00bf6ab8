//! Lists that locations keep for a while.

use std::collections::BTreeMap;

use edgelag_base::Time;

use super::client::{ListQuery, Page};

/// Maximum number of pages that a session keeps.
const MAX_PAGES: usize = 100;

/// The pages of lists that all locations keep.
#[derive(Debug, Default)]
pub(super) struct ListCache(BTreeMap<ListQuery, CachedPage>);

#[derive(Debug)]
struct CachedPage {
    page: Page,
    expires_at: Time,
}

impl ListCache {
    /// The page that has been kept for a query, unless it has expired.
    pub(super) fn get(&mut self, query: &ListQuery, now: Time) -> Option<Page> {
        self.0.retain(|_, entry| now < entry.expires_at);
        self.0.get(query).map(|entry| entry.page.clone())
    }

    /// Keeps a page, if there is room.
    pub(super) fn insert(&mut self, query: ListQuery, page: Page, expires_at: Time) {
        if self.0.len() < MAX_PAGES {
            self.0.insert(query, CachedPage { page, expires_at });
        }
    }
}
