//! The combined popularity of a namespace's keys, when its populations choose keys in different
//! ways.

use edgelag_base::{Duration, NamespaceIx};

use super::Case;
use crate::workload::{OpKind, Popularity};

/// Smaller shares are rounding errors.
const MIN_WEIGHT: f64 = 1e-9;

/// The popularities by which the clients of a namespace choose their keys, each with its share of
/// the operations.
#[derive(Clone, Debug)]
pub struct KeyMix<'a> {
    /// Never empty.
    components: Vec<WeightedPopularity<'a>>,
}

#[derive(Clone, Copy, Debug)]
struct WeightedPopularity<'a> {
    popularity: &'a Popularity,
    weight: f64,
}

impl<'a> KeyMix<'a> {
    /// The mix for the reads of a namespace, including the gets of updates.
    pub fn for_reads(case: &'a Case, namespace: NamespaceIx) -> KeyMix<'a> {
        // At first, the weights are operations per second.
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

        // All other operations follow the popularity of the namespace.
        let assigned_weight: f64 = components.iter().map(|component| component.weight).sum();
        let remainder = WeightedPopularity {
            popularity: case.namespaces[namespace].catalog.popularity(),
            weight: 1.0 - assigned_weight,
        };
        components.insert(0, remainder);

        components.retain(|component| component.weight > MIN_WEIGHT);
        KeyMix { components }
    }

    /// The expected number of distinct keys among this many operations, if all begin within
    /// `within`. If the clients use different keys, it is an upper bound.
    pub fn expected_distinct(&self, operations: f64, window: Duration) -> f64 {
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

/// Adds `weight` to the component with this popularity, or appends a new component. Reads and
/// updates may use the same popularity, and then share one component.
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
