//! `edgelag list locations`: a table of the built-in locations.

use comfy_table::presets::NOTHING;
use comfy_table::{CellAlignment, Table};

use edgelag_model::topology::{self, BuiltInLocation, MetropolitanArea, Territory, continent_for};

use crate::failure::CliError;
use crate::output::print;

const NOTES: &str = "
CC: country code. PEOPLE: urban agglomeration in 2020, United Nations, World Urbanization \
        Prospects 2018; ~: estimate or other source.
Use a code or a name, in upper or lower case: at = [\"FRA\", \"London\", \"NYC\"]
";

/// Prints the locations that match `filter` in upper or lower case; all without a filter.
pub(super) fn list(filter: Option<&str>) -> Result<(), CliError> {
    let query = filter.unwrap_or_default().to_lowercase();
    let territory = Territory::from_name(&query);
    let matches = match territory {
        Some(territory) => topology::all()
            .filter(|&location| territory.contains(&location.into()))
            .collect(),
        None => search(&query),
    };
    if matches.is_empty() {
        let help = "search by all or part of a code, city, country (DE) or continent (Europe)";
        return Err(CliError::user(format!(
            "no built-in location matches `{}`",
            query.escape_debug()
        ))
        .with_help(help));
    }

    let mut rows = vec![LocationRow::heading()];
    rows.extend(matches.into_iter().map(LocationRow::new));
    let cities = territory.map(format_cities).unwrap_or_default();
    print(&(format_table(&rows) + &cities + NOTES))
}

/// The cities that clients in a territory are spread over, with their shares.
fn format_cities(territory: &Territory) -> String {
    let mut text = format!("\nClients at \"{}\" are spread over:\n", territory.name());
    for city in territory.cities() {
        text += &format!(
            "{:5.1}%  {}\n",
            100.0 * city.fraction,
            city.location.label()
        );
    }
    text
}

/// The locations with a property that equals `wanted`, or else those with one that contains it. So
/// `de` finds Germany, and not also Denver.
fn search(query: &str) -> Vec<&'static BuiltInLocation> {
    let mut exact_matches = Vec::new();
    let mut partial_matches = Vec::new();
    for location in topology::all() {
        let fields = search_fields(location);
        if !query.is_empty() && fields.iter().any(|field| field == query) {
            exact_matches.push(location);
        }
        if fields.iter().any(|field| field.contains(query)) {
            partial_matches.push(location);
        }
    }

    if exact_matches.is_empty() {
        partial_matches
    } else {
        exact_matches
    }
}

/// The texts that a filter is compared with, in lower case.
fn search_fields(location: &BuiltInLocation) -> Vec<String> {
    let mut fields = vec![location.name, location.country, continent_for(location)];
    fields.extend(names(location));
    fields.into_iter().map(str::to_lowercase).collect()
}

/// The city, and the other names that scenarios accept, except for parts of the code.
fn names(location: &BuiltInLocation) -> Vec<&'static str> {
    let mut names = topology::names_for(location.name);
    names.retain(|&name| name != location.city && !location.name.ends_with(name));
    names.insert(0, location.city);
    names
}

/// The cells of a line of the table.
struct LocationRow {
    code: &'static str,
    country: &'static str,
    continent: &'static str,
    population: String,
    names: String,
}

impl LocationRow {
    fn heading() -> LocationRow {
        LocationRow {
            code: "CODE",
            country: "CC",
            continent: "CONTINENT",
            population: "PEOPLE".to_owned(),
            names: "CITY AND OTHER NAMES".to_owned(),
        }
    }

    fn new(location: &BuiltInLocation) -> LocationRow {
        let area = topology::metropolitan_area(location.name);
        LocationRow {
            code: location.name,
            country: location.country,
            continent: continent_for(location),
            population: area.map_or_else(String::new, format_population),
            names: names(location).join(", "),
        }
    }
}

fn format_table(rows: &[LocationRow]) -> String {
    const POPULATION_COLUMN: usize = 3;

    let mut table = Table::new();
    table.load_style(NOTHING);
    for row in rows {
        table.add_row([
            row.code,
            row.country,
            row.continent,
            &row.population,
            &row.names,
        ]);
    }
    for column in table.column_iter_mut() {
        column.set_padding((0, 2));
        if column.index == POPULATION_COLUMN {
            column.set_cell_alignment(CellAlignment::Right);
        }
    }
    table.trim_fmt() + "\n"
}

/// Millions with one decimal, below that thousands.
fn format_population(area: &MetropolitanArea) -> String {
    let mark = if area.is_estimated { "~" } else { "" };
    if area.population_thousands >= 1_000 {
        format!("{mark}{:.1} M", f64::from(area.population_thousands) / 1e3)
    } else {
        format!("{mark}{} k", area.population_thousands)
    }
}
