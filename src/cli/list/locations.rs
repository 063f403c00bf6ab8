//! `edgelag list locations`: a table of the built-in locations.

use comfy_table::presets::NOTHING;
use comfy_table::{CellAlignment, Table};

use edgelag_model::topology::{self, BuiltInLocation, MetropolitanArea, Territory, continent_of};

use crate::failure::CliError;
use crate::output::print;

const NOTES: &str = "
CC: country code. PEOPLE: urban agglomeration in 2020, United Nations, World Urbanization \
        Prospects 2018; ~: estimate or other source.
Use a code or a name, in upper or lower case: at = [\"FRA\", \"London\", \"NYC\"]
";

/// Prints the locations that match `filter` in upper or lower case; all without a filter.
pub(super) fn list(filter: Option<&str>) -> Result<(), CliError> {
    let wanted = filter.unwrap_or_default().to_lowercase();
    let territory = Territory::from_name(&wanted);
    let found = match territory {
        Some(territory) => topology::all()
            .filter(|&location| territory.contains(&location.into()))
            .collect(),
        None => search(&wanted),
    };
    if found.is_empty() {
        let help = "search by all or part of a code, city, country (DE) or continent (Europe)";
        return Err(CliError::user(format!(
            "no built-in location matches `{}`",
            wanted.escape_debug()
        ))
        .with_help(help));
    }

    let mut rows = vec![LocationRow::heading()];
    rows.extend(found.into_iter().map(LocationRow::new));
    let cities = territory.map(format_cities).unwrap_or_default();
    print(&(format_table(&rows) + &cities + NOTES))
}

/// The cities that clients in a territory are spread over, with their shares.
fn format_cities(territory: &Territory) -> String {
    let mut text = format!("\nClients at \"{}\" are spread over:\n", territory.name());
    for city in territory.cities() {
        text += &format!("{:5.1}%  {}\n", 100.0 * city.share, city.location.label());
    }
    text
}

/// The locations with a property that equals `wanted`, or else those with one that contains it. So
/// `de` finds Germany, and not also Denver.
fn search(wanted: &str) -> Vec<&'static BuiltInLocation> {
    let mut equal = Vec::new();
    let mut containing = Vec::new();
    for location in topology::all() {
        let properties = properties(location);
        if !wanted.is_empty() && properties.iter().any(|property| property == wanted) {
            equal.push(location);
        }
        if properties.iter().any(|property| property.contains(wanted)) {
            containing.push(location);
        }
    }

    if equal.is_empty() { containing } else { equal }
}

/// The texts that a filter is compared with, in lower case.
fn properties(location: &BuiltInLocation) -> Vec<String> {
    let mut properties = vec![location.name, location.country, continent_of(location)];
    properties.extend(names(location));
    properties.into_iter().map(str::to_lowercase).collect()
}

/// The city, and the other names that scenarios accept, except for parts of the code.
fn names(location: &BuiltInLocation) -> Vec<&'static str> {
    let mut names = topology::names_of(location.name);
    names.retain(|&name| name != location.city && !location.name.ends_with(name));
    names.insert(0, location.city);
    names
}

/// The cells of a line of the table.
struct LocationRow {
    code: &'static str,
    country: &'static str,
    continent: &'static str,
    people: String,
    names: String,
}

impl LocationRow {
    fn heading() -> LocationRow {
        LocationRow {
            code: "CODE",
            country: "CC",
            continent: "CONTINENT",
            people: "PEOPLE".to_owned(),
            names: "CITY AND OTHER NAMES".to_owned(),
        }
    }

    fn new(location: &BuiltInLocation) -> LocationRow {
        let area = topology::metropolitan_area(location.name);
        LocationRow {
            code: location.name,
            country: location.country,
            continent: continent_of(location),
            people: area.map_or_else(String::new, format_population),
            names: names(location).join(", "),
        }
    }
}

fn format_table(rows: &[LocationRow]) -> String {
    const PEOPLE_COLUMN: usize = 3;

    let mut table = Table::new();
    table.load_style(NOTHING);
    for row in rows {
        table.add_row([
            row.code,
            row.country,
            row.continent,
            &row.people,
            &row.names,
        ]);
    }
    for column in table.column_iter_mut() {
        column.set_padding((0, 2));
        if column.index == PEOPLE_COLUMN {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    table.trim_fmt() + "\n"
}

/// Millions with one decimal, below that thousands.
fn format_population(area: &MetropolitanArea) -> String {
    let mark = if area.is_estimated { "~" } else { "" };
    if area.thousands >= 1_000 {
        format!("{mark}{:.1} M", f64::from(area.thousands) / 1e3)
    } else {
        format!("{mark}{} k", area.thousands)
    }
}
