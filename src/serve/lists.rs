//! Lists that the locations of Workers keep for a while. Cloudflare documents that a change can
//! take up to 60 s to appear in a list (developers.cloudflare.com/kv/api/list-keys, stored 2025).

use std::collections::BTreeMap;

use super::store_client::{ListQuery, Page};
use edgelag_core::base::{Span, Time};

/// Maximum number of pages that are kept. Each has up to 1,000 keys.
const MAX_PAGES: usize = 100;

/// Pages of lists, each with the time until which it is used.
#[derive(Debug, Default)]
pub(super) struct CachedLists(BTreeMap<ListQuery, (Time, Page)>);

impl CachedLists {
    /// The page that a location returns at `now`: its cached page, or else a new one, which it
    /// keeps for `ttl`.
    pub(super) fn page(
        &mut self,
        query: ListQuery,
        now: Time,
        ttl: Span,
        list: impl FnOnce(&ListQuery) -> Page,
    ) -> Page {
        self.0.retain(|_, (expires, _)| now < *expires);
        if let Some((_, page)) = self.0.get(&query) {
            return page.clone();
        }
        let page = list(&query);
        if self.0.len() < MAX_PAGES {
            self.0.insert(query, (now + ttl, page.clone()));
        }
        page
    }
}
