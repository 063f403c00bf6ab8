//! Expands a namespace's `replicas` into locations and nodes.

use indexmap::IndexMap;

use edgelag_base::{LocationIx, Spanned};

use crate::resolve::locations::{LocationTable, shorten_name};
use crate::spec::locations::{ReplicaCount, ReplicasSpec};
use crate::text::Diagnostic;

/// Returns each replica's location or node, grouped by location in order of first appearance.
///
/// Repeated entries for a location are summed. An explicit entry overrides a group, so
/// `["IAD", "edges"]` puts one replica in `IAD` even if `IAD` is an edge.
pub(super) fn resolve_replicas(
    spec: &Spanned<ReplicasSpec>,
    locations: &mut LocationTable,
    errors: &mut Vec<Diagnostic>,
) -> Vec<LocationIx> {
    let entries = &spec.get_ref().entries;
    if entries.is_empty() {
        let label = "list at least one location";
        errors.push(Diagnostic::new("the list is empty", spec.span(), label));
    }

    let mut counts: IndexMap<LocationIx, Count> = IndexMap::new();
    for &ReplicaCount { ref name, count } in entries {
        let text = name.get_ref();
        if count == 0 {
            let message = format!("`{}` has 0 replicas", shorten_name(text));
            let help = "set 1 or more, or remove it";
            errors.push(Diagnostic::new_with_help(message, name.span(), help));
        } else if locations.is_group(text) && !locations.is_territory(text) {
            for location in locations.resolve_name_or_group(name, errors) {
                counts.entry(location).or_default().from_group = count;
            }
        } else {
            match locations.resolve_single(text, name.span()) {
                Ok(location) => counts.entry(location).or_default().add_explicit(count),
                Err(error) => errors.push(error),
            }
        }
    }

    let mut replicas = Vec::new();
    for (location, count) in counts {
        match locations.add_replicas(location, count.total(), &spec.span()) {
            Ok(nodes) => replicas.extend(nodes),
            Err(error) => errors.push(error),
        }
    }
    replicas
}

/// The replica count for one location.
#[derive(Default)]
struct Count {
    /// The replica count from entries that name this location. Overrides `from_group`.
    explicit: Option<u32>,
    from_group: u32,
}

impl Count {
    fn add_explicit(&mut self, count: u32) {
        self.explicit = Some(self.explicit.unwrap_or(0).saturating_add(count));
    }

    fn total(&self) -> u32 {
        self.explicit.unwrap_or(self.from_group)
    }
}
