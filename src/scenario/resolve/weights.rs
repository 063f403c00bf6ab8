//! How the traffic of a population is distributed over its locations.

use std::ops::Range;

use crate::resolve::locations::Locations;
use crate::spec::clients::WeightsSpec;
use crate::spec::file::ClientSpec;
use crate::text::{Diagnostic, nearest};
use edgelag_core::base::{LocationIx, Spanned};
use edgelag_core::model::topology::metropolitan_area;
use edgelag_core::model::workload::ArrivalsSpec;

/// The factor for the written rates at each location: 1 without weights, otherwise the location's
/// share.
pub(crate) fn shares(
    spec: &ClientSpec,
    at: &[LocationIx],
    places: &Locations,
    errors: &mut Vec<Diagnostic>,
) -> Vec<f64> {
    // Without locations there is already an error.
    let Some(weights) = spec.weights.as_ref().filter(|_| !at.is_empty()) else {
        return vec![1.0; at.len()];
    };
    let arrivals = spec.arrivals.as_ref().map(Spanned::get_ref);
    if matches!(
        arrivals,
        Some(ArrivalsSpec::Every(_) | ArrivalsSpec::Closed { .. })
    ) {
        let problem = "`weights` distributes a rate, but these arrivals have no rate";
        let help = "use arrivals.poisson or arrivals.bursts, or remove `weights`";
        errors.push(Diagnostic::at(problem, weights.span(), help));
    }
    let names: Vec<&str> = at
        .iter()
        .map(|location| places.used[*location].name.as_str())
        .collect();
    let named_weights = match weights.get_ref() {
        WeightsSpec::Population => populations(&names, weights.span()),
        WeightsSpec::Each(each) => Ok(each
            .iter()
            .map(|(name, weight)| (name.get_ref().clone(), *weight, name.span()))
            .collect()),
    };
    match named_weights.and_then(|mut named_weights| {
        named_weights
            .iter_mut()
            .for_each(|(name, ..)| *name = places.code(name).to_owned());
        location_shares(&named_weights, &names, weights.span())
    }) {
        Ok(shares) => shares,
        Err(error) => {
            errors.push(error);
            vec![1.0; at.len()]
        }
    }
}

/// Weights by location name, each with the place where it is written.
type NamedWeights = Vec<(String, f64, Range<usize>)>;

/// The metropolitan populations of locations. Locations in the same area share its population.
fn populations(names: &[&str], place: Range<usize>) -> Result<NamedWeights, Diagnostic> {
    let weight = |&name: &&str| {
        let Some(area) = metropolitan_area(name) else {
            let problem =
                format!("the population of `{name}` is unknown: it is no built-in edge city");
            let help = "set the weights: weights.each = { FRA = 3, SIN = 2 }";
            return Err(Diagnostic::at(problem, place.clone(), help));
        };
        let in_area = area
            .locations
            .iter()
            .filter(|location| names.contains(&location.name))
            .count();
        Ok((
            name.to_owned(),
            f64::from(area.thousands) / in_area as f64,
            place.clone(),
        ))
    };
    names.iter().map(weight).collect()
}

/// The shares of the locations with these names.
fn location_shares(
    named_weights: &NamedWeights,
    names: &[&str],
    place: Range<usize>,
) -> Result<Vec<f64>, Diagnostic> {
    for (at, (name, weight, place)) in named_weights.iter().enumerate() {
        let invalid = |problem: String| Err(Diagnostic::new(problem, place.clone(), ""));
        if !names.contains(&name.as_str()) {
            let shortened: String = name.chars().take(80).collect();
            let problem = Diagnostic::new(
                format!("weight for `{shortened}`, where this population has no clients"),
                place.clone(),
                "",
            );
            let help = nearest(name, names).map_or_else(
                || "use only locations that are listed in `at`".to_owned(),
                |near| format!("did you mean `{near}`?"),
            );
            return Err(problem.with_help(help));
        }
        if !(0.0..=1e12).contains(weight) {
            return invalid(format!(
                "the weight of `{name}` is {weight}; it must be from 0 to 1e12"
            ));
        }
        if named_weights[..at].iter().any(|(other, ..)| other == name) {
            return invalid(format!("`{name}` has two weights"));
        }
    }
    let missing = names
        .iter()
        .find(|name| !named_weights.iter().any(|(other, ..)| other == *name));
    if let Some(name) = missing {
        let problem = Diagnostic::new(format!("`{name}` has no weight"), place, "");
        return Err(
            problem.with_help("give each location a weight; use 0 for locations without traffic")
        );
    }
    let total: f64 = named_weights.iter().map(|(_, weight, _)| weight).sum();
    if total <= 0.0 {
        return Err(Diagnostic::new(
            "at least one weight must be greater than 0",
            place,
            "",
        ));
    }
    let weight = |name: &&str| {
        named_weights
            .iter()
            .find(|(other, ..)| other == *name)
            .map_or(0.0, |(_, weight, _)| *weight)
    };
    Ok(names.iter().map(|name| weight(name) / total).collect())
}
