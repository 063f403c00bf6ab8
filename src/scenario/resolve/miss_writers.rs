//! Resolves `write_on_miss`. The writes are a population of their own, so that loads, costs and
//! checks treat them like any other traffic.

use std::borrow::Cow;
use std::sync::Arc;

use edgelag_base::PopulationIx;
use edgelag_model::case::{Namespace, Population, PopulationKeys, Stream};
use edgelag_model::workload::{Mix, OpKind};
use edgelag_plan::offered_load::share_of_renewals;

use crate::resolve::flows::ClientDrafts;
use crate::spec::clients::ClientSpec;
use crate::spec::file::ScenarioFile;
use crate::text::Diagnostic;

impl ClientDrafts<'_> {
    /// Adds the writers of all clients with `write_on_miss`, as if every read missed.
    pub(super) fn add_miss_writers(&mut self, file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
        for (position, spec) in file.client.values().enumerate() {
            let Some(expires) = &spec.write_on_miss else {
                continue;
            };
            let readers = &self.populations[position];
            if spec.reads.is_none() || readers.reads_per_second() == 0.0 {
                let message = "`write_on_miss` needs a rate of `reads`";
                errors.push(Diagnostic::unlabeled(message, expires.span()));
                continue;
            }

            let writes_for_good = |it: &Population| {
                let puts = it.mix.share(OpKind::Write) + it.mix.share(OpKind::Update);
                it.namespace == readers.namespace && it.expires.is_none() && puts > 0.0
            };
            if self.populations.iter().any(writes_for_good) {
                let message = "other writes to this namespace never expire, so misses would end; \
                               set `expires` for them";
                errors.push(Diagnostic::unlabeled(message, expires.span()));
                continue;
            }

            let mix = Mix::only(OpKind::Write);
            let regular = readers.streams.iter().filter(|stream| stream.is_regular());
            let streams = regular.map(|stream| Stream {
                mix,
                ..stream.scaled_by(stream.mix.share(OpKind::Read))
            });
            let writers = Population {
                streams: streams.collect(),
                mix,
                fills_misses_of: Some(PopulationIx::from_position(position)),
                expires: Some(expires.get_ref().clone()),
                sessions: None,
                token: None,
                ..readers.clone()
            };

            self.populations[position].miss_writers =
                Some(PopulationIx::from_position(self.populations.len()));
            self.populations.push(writers);
            self.specs.push(Cow::Owned(ClientSpec {
                expires: Some(expires.clone()),
                think: None,
                primary_after_write: None,
                ..spec.clone()
            }));
        }
    }
}

/// Reduces the rates of the writers to an estimate of the misses, once the keys are known.
pub(super) fn estimate_misses(namespaces: &[Namespace], populations: &mut [Population]) {
    let mut reads = vec![0.0; namespaces.len()];
    for readers in populations.iter().filter(|it| it.miss_writers.is_some()) {
        reads[readers.namespace] += readers.reads_per_second();
    }

    for position in 0..populations.len() {
        let writers = &populations[position];
        let (Some(readers), Some(expires)) = (writers.fills_misses_of, &writers.expires) else {
            continue;
        };
        let popularity = match &populations[readers].read_keys {
            Some(keys) => &keys.popularity,
            None => namespaces[writers.namespace].catalog.popularity(),
        };
        let share = share_of_renewals(popularity, reads[writers.namespace], expires.median());

        // No key is written much more than once per expiry, however hot it is.
        let uniform = PopulationKeys::uniform(popularity.count());
        let writers = &mut populations[position];
        writers.write_keys = Some(Arc::new(uniform));
        for stream in &mut writers.streams {
            *stream = stream.scaled_by(share);
        }
    }
}
