//! Resolves how the traffic of a population is distributed over its locations.

use indexmap::IndexMap;

use edgelag_base::{LocationIx, Problem, Spanned};
use edgelag_model::topology::metropolitan_area;
use edgelag_model::workload::ArrivalsSpec;

use crate::resolve::locations::{LocationTable, shorten_name};
use crate::spec::OptionalValue;
use crate::spec::clients::{ClientSpec, WeightsSpec};
use crate::text::{Diagnostic, SourceRange, nearest};

/// Maximum weight of a location.
const MAX_WEIGHT: f64 = 1e12;

/// Returns, for each location in `at`, the factor by which the rates in the scenario are multiplied
/// there.
///
/// With `weights`, a rate is the total over all locations, and each factor is the share of one
/// location. Without `weights`, total rates such as `reads` are split evenly, and a rate in
/// `arrivals` applies to each location.
pub(super) fn resolve_rate_factors(
    spec: &ClientSpec,
    at: &[LocationIx],
    locations: &LocationTable,
    errors: &mut Vec<Diagnostic>,
) -> Vec<f64> {
    let equal_factor = if spec.total_rates().next().is_some() {
        1.0 / at.len() as f64
    } else {
        1.0
    };
    let unweighted = vec![equal_factor; at.len()];
    let Some(weights) = &spec.weights else {
        return unweighted;
    };
    // An empty list of locations has already been reported.
    if at.is_empty() {
        return unweighted;
    }

    if let Some(ArrivalsSpec::Every(_) | ArrivalsSpec::Closed { .. }) = spec.arrivals.value() {
        errors.push(Diagnostic::new_with_help(
            "`weights` distributes a rate, but these arrivals have no rate",
            weights.span(),
            "use arrivals.poisson or arrivals.bursts, or remove `weights`",
        ));
    }

    let names: Vec<&str> = at
        .iter()
        .map(|&location| locations.name(location))
        .collect();
    match resolve_shares(weights, &names, locations) {
        Ok(shares) => shares,
        Err(error) => {
            errors.push(error);
            unweighted
        }
    }
}

/// The weight of a location, before it is checked. An error in the weight points at `place`.
struct LocationWeight<'a> {
    location: &'a str,
    weight: f64,
    place: SourceRange,
}

/// Checks the weights and scales them so that they add up to 1. The result has the order of
/// `names`.
fn resolve_shares(
    spec: &Spanned<WeightsSpec>,
    names: &[&str],
    locations: &LocationTable,
) -> Result<Vec<f64>, Diagnostic> {
    let mut weights: IndexMap<&str, f64> = IndexMap::new();
    for LocationWeight {
        location,
        weight,
        place,
    } in collect_weights(spec, names)?
    {
        let name = locations.canonical_name(location);
        if let Err(problem) = check_weight(name, weight, names) {
            return Err(Diagnostic::from_problem(problem, place));
        }
        // TOML rejects duplicate keys, but `FRA` and `Frankfurt` name the same location.
        if weights.insert(name, weight).is_some() {
            return Err(Diagnostic::unlabelled(
                format!("`{name}` has two weights"),
                place,
            ));
        }
    }

    if let Some(name) = names.iter().find(|name| !weights.contains_key(*name)) {
        return Err(Diagnostic::new_with_help(
            format!("`{name}` has no weight"),
            spec.span(),
            "give each location a weight; use 0 for locations without traffic",
        ));
    }

    let total: f64 = weights.values().sum();
    if total <= 0.0 {
        let message = "at least one weight must be greater than 0";
        return Err(Diagnostic::unlabelled(message, spec.span()));
    }
    Ok(names.iter().map(|name| weights[name] / total).collect())
}

fn collect_weights<'a>(
    spec: &'a Spanned<WeightsSpec>,
    names: &[&'a str],
) -> Result<Vec<LocationWeight<'a>>, Diagnostic> {
    let mut weights = Vec::new();
    match spec.get_ref() {
        WeightsSpec::Each(each) => {
            for (name, &weight) in each {
                weights.push(LocationWeight {
                    location: name.get_ref(),
                    weight,
                    place: name.span(),
                });
            }
        }
        WeightsSpec::Population => {
            for &location in names {
                let weight = inhabitants_served(location, names)
                    .map_err(|problem| Diagnostic::from_problem(problem, spec.span()))?;
                weights.push(LocationWeight {
                    location,
                    weight,
                    place: spec.span(),
                });
            }
        }
    }
    Ok(weights)
}

/// The inhabitants of a location's metropolitan area, in thousands. If several of the locations
/// `names` are in the same area, each gets an equal part.
fn inhabitants_served(name: &str, names: &[&str]) -> Result<f64, Problem> {
    let Some(area) = metropolitan_area(name) else {
        let message = format!("the population of `{name}` is unknown: it is no built-in edge city");
        let help = "set the weights: weights.each = { FRA = 3, SIN = 2 }";
        return Err(Problem::new(message).help(help));
    };

    let locations_in_area = area
        .locations
        .iter()
        .filter(|location| names.contains(&location.name))
        .count();
    Ok(f64::from(area.thousands) / locations_in_area as f64)
}

fn check_weight(name: &str, weight: f64, names: &[&str]) -> Result<(), Problem> {
    if !names.contains(&name) {
        let message = format!(
            "weight for `{}`, where this population has no clients",
            shorten_name(name)
        );
        let help = match nearest(name, names) {
            Some(similar) => format!("did you mean `{similar}`?"),
            None => "use only locations that are listed in `at`".to_owned(),
        };
        return Err(Problem::new(message).help(help));
    }

    if !(0.0..=MAX_WEIGHT).contains(&weight) {
        let message =
            format!("the weight of `{name}` is {weight}; it must be from 0 to {MAX_WEIGHT:e}");
        return Err(Problem::new(message));
    }
    Ok(())
}
