//! Inspects a store's state without starting a simulated operation.

use edgelag_base::{Duration, LocationIx};
use edgelag_sim::Holder;

use super::Simulation;
use crate::scenario::EntryPoint;
use crate::store::client::{ListQuery, ListedKey, MapEntry, Page, StaleRead};
use crate::store::error::StoreError;
use crate::store::log::LogEntry;
use crate::store::values::KeyName;

impl Simulation<'_> {
    pub(super) fn log_since(&self, id: u64) -> Result<Vec<LogEntry>, StoreError> {
        self.memory.check()?;
        Ok(self.log.since(id))
    }

    pub(super) fn stale_read(&self, id: u64) -> Result<StaleRead, StoreError> {
        let entry = self.log.find(id).ok_or(StoreError::NoStaleRead { id })?;
        if !entry
            .freshness
            .as_ref()
            .is_some_and(|freshness| freshness.stale)
        {
            return Err(StoreError::NoStaleRead { id });
        }

        let recording = self.recorder.recording();
        if !recording.covers(entry.begun) {
            return Err(StoreError::NotRecorded);
        }
        self.memory.check()?;
        Ok(StaleRead {
            entry: entry.clone(),
            recording: recording.clone(),
        })
    }

    /// Returns the version of `key` that each location would serve right now.
    pub(super) fn versions_by_location(
        &self,
        entry_point: &EntryPoint,
        key: &str,
    ) -> Vec<MapEntry> {
        let namespace = entry_point.namespace;
        let key = self.values[namespace].find(&KeyName::new(entry_point, key));
        let newest = match key {
            Some(key) => self.newest_committed(namespace, key, self.live.now()),
            None => 0,
        };

        let mut entries = Vec::new();
        for (position, location) in self.scenario.case.locations.iter().enumerate() {
            if location.is_node() {
                continue;
            }
            let (version, holder) = match key {
                Some(key) => {
                    let at = LocationIx::from_position(position);
                    let (version, holder) = self.live.peek_read(namespace, at, key);
                    (version.number(), holder)
                }
                None => (0, Holder::Replica),
            };
            entries.push(MapEntry {
                location: location.name.clone(),
                version,
                stale: version < newest,
                from: holder_name(holder),
            });
        }
        entries
    }

    /// Returns one page of keys. If the query allows caching, the location serves its cached page
    /// until `list_ttl` expires.
    pub(super) fn list(&mut self, query: ListQuery) -> Result<Page, StoreError> {
        self.memory.check()?;
        let ttl = self.scenario.case.namespaces[query.entry_point.namespace].list_ttl;
        if !query.uses_cache || ttl == Duration::ZERO {
            return Ok(self.list_replica(&query));
        }

        let now = self.live.now();
        if let Some(page) = self.lists.get(&query, now) {
            return Ok(page);
        }
        let page = self.list_replica(&query);
        self.lists.insert(query, page.clone(), now + ttl);
        Ok(page)
    }

    /// Lists keys from the replica nearest to the client's location, bypassing the list cache.
    fn list_replica(&self, query: &ListQuery) -> Page {
        let entry_point = &query.entry_point;
        let values = &self.values[entry_point.namespace];

        let mut keys = Vec::new();
        for (name, key) in values.list(entry_point, &query.prefix, query.after.as_deref()) {
            let version =
                self.live
                    .nearest_version(entry_point.namespace, entry_point.location, key);
            let Some(content) = values.get(key, version) else {
                continue;
            };
            if keys.len() == query.limit {
                return Page {
                    keys,
                    is_last: false,
                };
            }
            keys.push(ListedKey {
                name: name.clone(),
                expiration: content.expiration,
                metadata: content.metadata.clone(),
            });
        }
        Page {
            keys,
            is_last: true,
        }
    }
}

fn holder_name(holder: Holder) -> &'static str {
    match holder {
        Holder::LocalCache => "local cache",
        Holder::EdgeCache => "edge cache",
        Holder::UpperCache => "upper cache",
        Holder::Replica => "replica",
    }
}
