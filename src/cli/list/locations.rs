//! Searches and prints the built-in locations for `edgelag list locations`.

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

/// Prints the locations that match `filter` case-insensitively, or all locations if it is `None`.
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
    let cities = territory.map_or_default(format_cities);
    print(&(format_table(&rows) + &cities + NOTES))
}

/// Formats a territory's cities along with the percentage of clients in each.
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

/// Finds locations with a field equal to `query`, falling back to substring matches if there are
/// none. For example, `de` matches Germany but not Denver.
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

/// Returns the location's searchable fields in lowercase.
fn search_fields(location: &BuiltInLocation) -> Vec<String> {
    let mut fields = vec![location.name, location.country, continent_for(location)];
    fields.extend(names(location));
    fields.into_iter().map(str::to_lowercase).collect()
}

/// Returns the city name followed by the aliases that scenarios accept, omitting any alias that is
/// a suffix of the location code.
fn names(location: &BuiltInLocation) -> Vec<&'static str> {
    let mut names = topology::names_for(location.name);
    names.retain(|&name| name != location.city && !location.name.ends_with(name));
    names.insert(0, location.city);
    names
}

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

/// Formats a population as `1.2 M` or `850 k`, with a `~` prefix for estimates and other non-UN
/// data.
fn format_population(area: &MetropolitanArea) -> String {
    let mark = if area.is_estimated { "~" } else { "" };
    if area.population_thousands >= 1_000 {
        format!("{mark}{:.1} M", f64::from(area.population_thousands) / 1e3)
    } else {
        format!("{mark}{} k", area.population_thousands)
    }
}
