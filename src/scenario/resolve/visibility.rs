//! Resolves a namespace's `visibility` table, which says how to measure the time that a write takes
//! to reach readers.

use std::collections::BTreeSet;

use crate::spec::file::ScenarioFile;
use edgelag_base::{LocationIx, Spanned};
use edgelag_model::case::{Case, ClientGroup, Visibility};
use edgelag_model::replication::Policy;
use edgelag_model::workload::OpKind;

use crate::spec::OptionalValue;
use crate::spec::namespaces::VisibilitySpec;
use crate::text::Diagnostic;

/// Cap on the number of probe locations when the scenario doesn't list any.
const MAX_PROBE_LOCATIONS: usize = 12;

/// Largest accepted `isolated_writes` count, per trial.
const MAX_ISOLATED_WRITES: u64 = 10_000_000_000;

/// The inputs needed to resolve one namespace's visibility measurements.
pub(super) struct VisibilityContext<'a> {
    pub(super) client_groups: Vec<&'a ClientGroup>,
    pub(super) has_caches: bool,
    pub(super) policy: &'a Policy,
}

impl VisibilityContext<'_> {
    /// Resolves and validates `spec`.
    ///
    /// `probe_locations` is `spec.from` after name resolution. It defaults to a subset of the
    /// reader locations.
    pub(super) fn resolve(
        &self,
        spec: &VisibilitySpec,
        probe_locations: Option<Vec<LocationIx>>,
        errors: &mut Vec<Diagnostic>,
    ) -> Visibility {
        let readers = self.reader_locations();
        let from = probe_locations.unwrap_or_else(|| pick_evenly(&readers, MAX_PROBE_LOCATIONS));

        let mut isolated_writes = 0;
        if let Some(count) = &spec.isolated_writes
            && *count.get_ref() > 0
        {
            self.check_isolated_writes(count, errors);
            isolated_writes = *count.get_ref();
        }

        Visibility {
            delays: spec.delays.value().cloned(),
            wants_probes: spec.delays.is_some() || spec.from.is_some(),
            observed_fraction: spec.writes,
            from,
            isolated_writes,
            readers,
        }
    }

    /// Returns the sorted locations where clients read or update, or all client locations if there
    /// are no readers.
    fn reader_locations(&self) -> Vec<LocationIx> {
        let mut locations = BTreeSet::new();
        for group in &self.client_groups {
            if group.mix.fraction(OpKind::Read) + group.mix.fraction(OpKind::Update) > 0.0 {
                locations.extend(&group.at);
            }
        }

        if locations.is_empty() {
            for group in &self.client_groups {
                locations.extend(&group.at);
            }
        }
        locations.into_iter().collect()
    }

    /// Validates `isolated_writes`, reporting every unmet precondition.
    fn check_isolated_writes(&self, count: &Spanned<u64>, errors: &mut Vec<Diagnostic>) {
        let mut report = |message: &str, help: &str| {
            errors.push(Diagnostic::new_with_help(message, count.span(), help));
        };

        let count = *count.get_ref();
        if count > MAX_ISOLATED_WRITES {
            report(
                &format!("`isolated_writes` is {count}; the limit is {MAX_ISOLATED_WRITES}"),
                "increase `trials` instead; each trial draws its own isolated writes",
            );
        }

        if self.has_caches {
            report(
                "isolated writes need direct reads from replicas, but this namespace has caches",
                "remove `isolated_writes`; probes and reads measure visibility behind caches",
            );
        }

        if !self.policy.is_isolable() {
            report(
                "this replication policy does not support isolated writes",
                "remove `isolated_writes`; probes and reads measure visibility under this policy",
            );
        } else if !self.policy.reaches_all() {
            report(
                "isolated writes must reach all replicas, but this policy does not send writes to \
                 all",
                "send writes to all replicas (writes_to = \"all\"), or remove `isolated_writes`",
            );
        }

        let mut groups = self.client_groups.iter();
        if groups.all(|group| group.writes_per_second() == 0.0) {
            report(
                "isolated writes need clients that write, but no client writes to this namespace",
                "add writes to a mix, such as { read = 0.99, write = 0.01 }",
            );
        }
    }
}

/// Rejects `isolated_writes` in each namespace where a write's path depends on other operations.
pub(super) fn check_isolation(case: &Case, file: &ScenarioFile, errors: &mut Vec<Diagnostic>) {
    for (name, spec) in &file.namespace {
        if let Some(count) = &spec.visibility.isolated_writes
            && *count.get_ref() > 0
            && let Some(index) = case.find_namespace(name.get_ref())
            && !case.can_isolate_writes(index)
        {
            errors.push(Diagnostic::new_with_help(
                "isolated writes only see network delays and lag, but writes to this namespace \
                 depend on more, such as servers, faults, timeouts, or quotas",
                count.span(),
                "remove `isolated_writes`; edgelag then measures the clients' own writes",
            ));
        }
    }
}

/// Picks up to `max_count` evenly spaced elements from `locations`.
fn pick_evenly(locations: &[LocationIx], max_count: usize) -> Vec<LocationIx> {
    let count = locations.len().min(max_count);
    (0..count)
        .map(|step| locations[step * locations.len() / count])
        .collect()
}
