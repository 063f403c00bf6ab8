//! Resolves how the traffic of a population is distributed over its locations.

use indexmap::IndexMap;

use crate::resolve::locations::{LocationTable, shortened};
use crate::spec::OptionalValue;
use crate::spec::clients::{ClientSpec, WeightsSpec};
use crate::text::{Diagnostic, SourceRange, nearest};
use edgelag_core::base::{LocationIx, Problem, Spanned};
use edgelag_core::model::topology::metropolitan_area;
use edgelag_core::model::workload::ArrivalsSpec;

/// For each of the locations `at`, the factor for the written rates: its share by the `weights` of
/// the clients. Without weights, the rates apply to each location, so all factors are 1.
pub(super) fn rate_factors(
    spec: &ClientSpec,
    at: &[LocationIx],
    locations: &LocationTable,
    errors: &mut Vec<Diagnostic>,
) -> Vec<f64> {
    let unweighted = vec![1.0; at.len()];
    let Some(weights) = &spec.weights else {
        return unweighted;
    };
    // Without locations there is already an error.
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
    match location_shares(weights, &names, locations) {
        Ok(shares) => shares,
        Err(error) => {
            errors.push(error);
            unweighted
        }
    }
}

/// The weight of a location, and the place that an error in it points at.
struct WrittenWeight<'a> {
    location: &'a str,
    weight: f64,
    place: SourceRange,
}

/// The shares of the locations with these `names`, which add up to 1.
fn location_shares(
    spec: &Spanned<WeightsSpec>,
    names: &[&str],
    locations: &LocationTable,
) -> Result<Vec<f64>, Diagnostic> {
    let mut weights: IndexMap<&str, f64> = IndexMap::new();
    for WrittenWeight {
        location,
        weight,
        place,
    } in written_weights(spec, names)?
    {
        let name = locations.code(location);
        if let Err(problem) = check_weight(name, weight, names) {
            return Err(Diagnostic::from_problem(problem, place));
        }
        // A location can be named by its code and by its city.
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

fn written_weights<'a>(
    spec: &'a Spanned<WeightsSpec>,
    names: &[&'a str],
) -> Result<Vec<WrittenWeight<'a>>, Diagnostic> {
    let mut weights = Vec::new();
    match spec.get_ref() {
        WeightsSpec::Each(each) => {
            for (name, &weight) in each {
                weights.push(WrittenWeight {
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
                weights.push(WrittenWeight {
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
            shortened(name)
        );
        let help = match nearest(name, names) {
            Some(similar) => format!("did you mean `{similar}`?"),
            None => "use only locations that are listed in `at`".to_owned(),
        };
        return Err(Problem::new(message).help(help));
    }

    if !(0.0..=1e12).contains(&weight) {
        let message = format!("the weight of `{name}` is {weight}; it must be from 0 to 1e12");
        return Err(Problem::new(message));
    }
    Ok(())
}
