//! Lists that locations keep for a while.

use std::collections::BTreeMap;

use edgelag_base::Time;

use super::client::{ListQuery, Page};

/// Maximum number of pages that a session keeps.
const MAX_PAGES: usize = 100;

/// The pages of lists that all locations keep.
#[derive(Debug, Default)]
pub(super) struct CachedLists(BTreeMap<ListQuery, CachedPage>);

#[derive(Debug)]
struct CachedPage {
    page: Page,
    expires: Time,
}

impl CachedLists {
    /// The page that has been kept for a query, unless it has expired.
    pub(super) fn get(&mut self, query: &ListQuery, now: Time) -> Option<Page> {
        self.0.retain(|_, cached| now < cached.expires);
        self.0.get(query).map(|cached| cached.page.clone())
    }

    /// Keeps a page, if there is room.
    pub(super) fn insert(&mut self, query: ListQuery, page: Page, expires: Time) {
        if self.0.len() < MAX_PAGES {
            self.0.insert(query, CachedPage { page, expires });
        }
    }
}
