//! Models a namespace's overall key popularity when its client groups use different distributions.

use edgelag_base::{Duration, NamespaceIx};
use edgelag_model::case::Case;
use edgelag_model::workload::{OpKind, Popularity};

/// Weights up to this value are treated as rounding error.
const MIN_WEIGHT: f64 = 1e-9;

/// A mixture of key popularity distributions, each weighted by its fraction of the namespace's
/// operations.
#[derive(Clone, Debug)]
pub(crate) struct KeyMix<'a> {
    /// Never empty.
    components: Vec<WeightedPopularity<'a>>,
}

#[derive(Clone, Copy, Debug)]
struct WeightedPopularity<'a> {
    popularity: &'a Popularity,
    weight: f64,
}

impl<'a> KeyMix<'a> {
    /// Builds the key popularity mix for a namespace's reads, including those in updates.
    pub(crate) fn for_reads(case: &'a Case, namespace: NamespaceIx) -> KeyMix<'a> {
        // Accumulate weights in operations per second, then normalize them.
        let mut components = Vec::new();
        let mut total_rate = 0.0;
        for client_group in case.clients(namespace) {
            for kind in [OpKind::Read, OpKind::Update] {
                let rate: f64 = client_group
                    .streams
                    .iter()
                    .map(|stream| stream.per_second * stream.mix.fraction(kind))
                    .sum();

                total_rate += rate;
                if let Some(keys) = client_group.keys_for(kind)
                    && rate > 0.0
                {
                    add_weight(&mut components, &keys.popularity, rate);
                }
            }
        }

        for component in &mut components {
            component.weight /= total_rate;
        }

        // The remaining operations use the namespace's default popularity.
        let assigned_weight: f64 = components.iter().map(|component| component.weight).sum();
        let remainder = WeightedPopularity {
            popularity: case.namespaces[namespace].catalog.popularity(),
            weight: 1.0 - assigned_weight,
        };
        components.insert(0, remainder);

        components.retain(|component| component.weight > MIN_WEIGHT);
        KeyMix { components }
    }

    /// Returns the expected number of distinct keys accessed when the given number of `operations`
    /// start within `window`. With multiple distributions, the result is an upper bound because it
    /// ignores keys they have in common.
    pub(crate) fn expected_distinct(&self, operations: f64, window: Duration) -> f64 {
        if let [component] = self.components[..] {
            return component.popularity.expected_distinct(operations, window);
        }

        let without_overlap: f64 = self
            .components
            .iter()
            .map(|component| {
                component
                    .popularity
                    .expected_distinct(operations * component.weight, window)
            })
            .sum();
        let key_count = self.components[0].popularity.count();
        without_overlap.min(f64::from(key_count))
    }
}

/// Adds `weight` to the component for `popularity`, creating it if needed. Reads and updates that
/// use the same distribution share a component.
fn add_weight<'a>(
    components: &mut Vec<WeightedPopularity<'a>>,
    popularity: &'a Popularity,
    weight: f64,
) {
    let existing = components
        .iter_mut()
        .find(|component| std::ptr::eq(component.popularity, popularity));

    match existing {
        Some(component) => component.weight += weight,
        None => components.push(WeightedPopularity { popularity, weight }),
    }
}
