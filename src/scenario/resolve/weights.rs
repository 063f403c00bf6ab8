//! Resolves a client group's `at` setting into locations and traffic weights.

use indexmap::IndexMap;

use edgelag_base::{LocationIx, Spanned};

use crate::resolve::locations::{LocationTable, shorten_name};
use crate::spec::locations::ClientLocationsSpec;
use crate::text::Diagnostic;

const MAX_LOCATION_WEIGHT: f64 = 1e12;

/// A client group's locations and the traffic split between them.
pub(super) struct ClientLocations {
    pub(super) at: Vec<LocationIx>,
    /// Traffic fraction per location, parallel to `at`. `None` if the setting is invalid, or has
    /// neither explicit weights nor a territory (such as a country) that implies them.
    pub(super) fractions: Option<Vec<f64>>,
}

impl ClientLocations {
    pub(super) fn resolve(
        spec: &Spanned<ClientLocationsSpec>,
        locations: &mut LocationTable,
        errors: &mut Vec<Diagnostic>,
    ) -> ClientLocations {
        let errors_before = errors.len();
        let weights = match spec.get_ref() {
            ClientLocationsSpec::Weights(weights) => resolve_weights(weights, locations, errors),
            ClientLocationsSpec::Names(names) => {
                let names = Spanned::new(spec.span(), names.list(spec.span()));
                let at = locations.resolve_list(&names, errors);

                let is_territory = |name: &Spanned<String>| locations.is_territory(name.get_ref());
                if errors.len() > errors_before || !names.get_ref().iter().any(is_territory) {
                    return ClientLocations {
                        at,
                        fractions: None,
                    };
                }
                resolve_equal_weights(names.get_ref(), locations, errors)
            }
        };

        let total: f64 = weights.values().sum();
        if total <= 0.0 && errors.len() == errors_before {
            let message = "`at` needs a location with a weight greater than 0";
            errors.push(Diagnostic::unlabeled(message, spec.span()));
        }

        let fractions = weights.values().map(|weight| weight / total);
        ClientLocations {
            at: weights.keys().copied().collect(),
            fractions: (errors.len() == errors_before).then(|| fractions.collect()),
        }
    }
}

/// Expands a table such as `{ US = 3, FRA = 1 }` into per-location weights.
///
/// Each group's weight is split across its members. A location in several groups gets the sum.
fn resolve_weights(
    spec: &IndexMap<Spanned<String>, f64>,
    locations: &mut LocationTable,
    errors: &mut Vec<Diagnostic>,
) -> IndexMap<LocationIx, f64> {
    let mut weights = IndexMap::new();
    for (name, &weight) in spec {
        if !(0.0..=MAX_LOCATION_WEIGHT).contains(&weight) {
            let message = format!(
                "the weight of `{}` is {weight}; it must be from 0 to {MAX_LOCATION_WEIGHT:e}",
                shorten_name(name.get_ref())
            );
            errors.push(Diagnostic::unlabeled(message, name.span()));
        }

        for (location, fraction) in locations.resolve_weighted(name, errors) {
            *weights.entry(location).or_default() += weight * fraction;
        }
    }
    weights
}

/// Expands a list such as `["US", "FRA"]` into per-location weights.
///
/// The cities in a territory (such as a country) split a total weight of 1. Every other location
/// gets a weight of 1.
fn resolve_equal_weights(
    names: &[Spanned<String>],
    locations: &mut LocationTable,
    errors: &mut Vec<Diagnostic>,
) -> IndexMap<LocationIx, f64> {
    let mut weights = IndexMap::new();
    for name in names {
        let is_territory = locations.is_territory(name.get_ref());
        for (location, fraction) in locations.resolve_weighted(name, errors) {
            *weights.entry(location).or_default() += if is_territory { fraction } else { 1.0 };
        }
    }
    weights
}
