//! `edgelag list places`.

use std::fmt::Write;

use crate::failure::CliError;
use crate::output::print;
use edgelag_core::model::topology;
use edgelag_core::model::topology::{BuiltInLocation, MetropolitanArea};

const HEADING: [&str; 5] = ["CODE", "CC", "REGION", "PEOPLE", "CITY AND OTHER NAMES"];

const NOTES: &str = "
CC: country code. PEOPLE: urban agglomeration in 2020, United Nations, World Urbanization \
        Prospects 2018; ~: estimate or other source.
Use a code or a name, in upper or lower case: at = [\"FRA\", \"London\", \"NYC\"]
";

/// Lists the built-in locations with a property that equals `filter`, or else those with a property
/// that contains it, in upper or lower case.
pub(super) fn list(filter: Option<&str>) -> Result<(), CliError> {
    let wanted = filter.unwrap_or_default().to_lowercase();
    let matching = |matches: fn(&str, &str) -> bool| -> Vec<&BuiltInLocation> {
        let is_match = |location: &&BuiltInLocation| {
            properties(location)
                .iter()
                .any(|property| matches(&property.to_lowercase(), &wanted))
        };
        topology::all().filter(is_match).collect()
    };
    let equal = matching(|property, wanted| !wanted.is_empty() && property == wanted);
    let found = if equal.is_empty() {
        matching(|property, wanted| property.contains(wanted))
    } else {
        equal
    };
    if found.is_empty() {
        let filter = wanted.escape_debug();
        let help = "search for a part of a code, a city, a country code (DE) or a region (Europe)";
        return Err(CliError::user(format!(
            "no built-in location matches `{filter}`\n  = help: {help}"
        )));
    }
    let rows: Vec<[String; 5]> = found.into_iter().map(row).collect();
    let heading = HEADING.map(str::to_owned);
    let lines = || std::iter::once(&heading).chain(&rows);
    let width = |column: usize| {
        lines()
            .map(|row| row[column].chars().count())
            .max()
            .unwrap_or(0)
    };
    let [code_width, region_width, people_width] = [0, 2, 3].map(width);
    let mut text = String::new();
    for [code, country, region, people, names] in lines() {
        let _ = writeln!(
            text,
            "{code:code_width$}  {country:2}  {region:region_width$}  {people:>people_width$}  \
             {names}"
        );
    }
    print(&(text + NOTES))
}

fn row(location: &BuiltInLocation) -> [String; 5] {
    let people = topology::metropolitan_area(location.name).map_or_else(String::new, population);
    let names = names(location).join(", ");
    [
        location.name.to_owned(),
        location.country.to_owned(),
        location.region.name().to_owned(),
        people,
        names,
    ]
}

/// The city, and for the main location of an area the other names of the area.
fn names(location: &BuiltInLocation) -> Vec<&'static str> {
    let names = topology::names_of(location.name);
    if names.len() > 1 {
        names[1..].to_vec()
    } else {
        vec![location.city]
    }
}

/// The texts that a filter is compared with.
fn properties(location: &BuiltInLocation) -> Vec<&'static str> {
    [
        &[location.name, location.country, location.region.name()],
        &names(location)[..],
    ]
    .concat()
}

/// Millions with one decimal, below that thousands.
fn population(area: &MetropolitanArea) -> String {
    let mark = if area.is_estimated { "~" } else { "" };
    match area.thousands {
        thousands @ 1_000.. => format!("{mark}{:.1} M", f64::from(thousands) / 1e3),
        thousands => format!("{mark}{thousands} k"),
    }
}
