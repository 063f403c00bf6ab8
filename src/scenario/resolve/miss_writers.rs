//! Resolves `write_on_miss`, the cache-aside pattern in which a client writes a key after failing
//! to find it.
//!
//! These writes get their own client group, so load estimates, costs, and checks need no special
//! case for them.

use std::borrow::Cow;
use std::sync::Arc;

use edgelag_base::ClientGroupIx;
use edgelag_model::case::{ClientGroup, ClientGroupKeys, Namespace, TrafficStream};
use edgelag_model::workload::{Mix, OpKind};
use edgelag_plan::offered_load::ttl_miss_ratio;

use crate::resolve::flows::UnresolvedClients;
use crate::spec::clients::ClientSpec;
use crate::spec::file::ScenarioFile;
use crate::text::Diagnostic;

impl UnresolvedClients<'_> {
    /// Adds a writer group for each client that sets `write_on_miss`. Write rates assume a 100%
    /// miss ratio until `estimate_misses` runs.
    pub(super) fn add_miss_writers(&mut self, file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
        for (position, spec) in file.client.values().enumerate() {
            let Some(expires) = &spec.write_on_miss else {
                continue;
            };
            let readers = &self.client_groups[position];
            if spec.reads.is_none() || readers.reads_per_second() == 0.0 {
                let message = "`write_on_miss` needs a rate of `reads`";
                errors.push(Diagnostic::unlabeled(message, expires.span()));
                continue;
            }

            let writes_without_expiry = |group: &ClientGroup| {
                let write_fraction =
                    group.mix.fraction(OpKind::Write) + group.mix.fraction(OpKind::Update);
                group.namespace == readers.namespace
                    && group.expires.is_none()
                    && write_fraction > 0.0
            };
            if self.client_groups.iter().any(writes_without_expiry) {
                let message = "other writes to this namespace never expire, so misses would end; \
                               set `expires` for them";
                errors.push(Diagnostic::unlabeled(message, expires.span()));
                continue;
            }

            let mix = Mix::only(OpKind::Write);
            let regular = readers.streams.iter().filter(|stream| stream.is_regular());
            let streams = regular.map(|stream| TrafficStream {
                mix,
                ..stream.scaled_by(stream.mix.fraction(OpKind::Read))
            });
            let writers = ClientGroup {
                streams: streams.collect(),
                mix,
                fills_misses_for: Some(ClientGroupIx::from_position(position)),
                expires: Some(expires.get_ref().clone()),
                sessions: None,
                token: None,
                ..readers.clone()
            };

            self.client_groups[position].miss_writers =
                Some(ClientGroupIx::from_position(self.client_groups.len()));
            self.client_groups.push(writers);
            self.specs.push(Cow::Owned(ClientSpec {
                expires: Some(expires.clone()),
                think: None,
                primary_after_write: None,
                ..spec.clone()
            }));
        }
    }
}

/// Scales each `write_on_miss` group's rate by the estimated miss ratio. Call this after resolving
/// keys.
pub(super) fn estimate_misses(namespaces: &[Namespace], client_groups: &mut [ClientGroup]) {
    let mut reads = vec![0.0; namespaces.len()];
    for readers in client_groups
        .iter()
        .filter(|group| group.miss_writers.is_some())
    {
        reads[readers.namespace] += readers.reads_per_second();
    }

    for position in 0..client_groups.len() {
        let writers = &client_groups[position];
        let (Some(readers), Some(expires)) = (writers.fills_misses_for, &writers.expires) else {
            continue;
        };
        let popularity = match &client_groups[readers].read_keys {
            Some(keys) => &keys.popularity,
            None => namespaces[writers.namespace].catalog.popularity(),
        };
        let miss_ratio = ttl_miss_ratio(popularity, reads[writers.namespace], expires.median());

        // Spread the writes uniformly across keys, since even a hot key is rewritten only about
        // once each time it expires.
        let uniform = ClientGroupKeys::uniform(popularity.count());
        let writers = &mut client_groups[position];
        writers.write_keys = Some(Arc::new(uniform));
        for stream in &mut writers.streams {
            *stream = stream.scaled_by(miss_ratio);
        }
    }
}
