//! Metro area populations and name aliases for the built-in locations.
//!
//! `tools/metros.py` generates `metros.csv`, mostly from the UN's World Urbanization
//! Prospects 2018. Don't edit it by hand.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use super::built_in::{BuiltInLocation, all, find};

/// Informal names for cloud regions that aren't named after an edge city.
const REGION_ALIASES: [(&str, &[&str]); 8] = [
    ("aws:eu-west-1", &["Ireland"]),
    ("aws:me-south-1", &["Bahrain"]),
    (
        "aws:us-east-1",
        &["Virginia", "N. Virginia", "Northern Virginia", "Ashburn"],
    ),
    ("aws:us-east-2", &["Ohio"]),
    (
        "aws:us-west-1",
        &["California", "N. California", "Northern California"],
    ),
    ("aws:us-west-2", &["Oregon"]),
    ("gcp:us-central1", &["Iowa"]),
    ("gcp:us-east1", &["South Carolina"]),
];

/// A metropolitan area with at least one edge city.
#[derive(Clone, Debug)]
pub struct MetropolitanArea {
    /// Built-in locations in this area, starting with the main one.
    pub locations: Vec<&'static BuiltInLocation>,
    /// Urban agglomeration population in 2020, in thousands.
    pub population_thousands: u32,
    /// Whether the population comes from a non-UN source.
    pub is_estimated: bool,
    /// Metro codes, secondary airport codes, and alternate city names.
    pub(crate) aliases: Vec<&'static str>,
}

impl MetropolitanArea {
    fn parse_row(row: &'static str) -> Option<MetropolitanArea> {
        let fields: Vec<&str> = row.split(',').collect();
        let [codes, thousands, source, aliases] = fields[..] else {
            return None;
        };

        Some(MetropolitanArea {
            locations: codes.split(';').map(find).collect::<Option<_>>()?,
            population_thousands: thousands.parse().ok()?,
            is_estimated: !source.starts_with("UN "),
            aliases: aliases
                .split(';')
                .filter(|alias| !alias.is_empty())
                .collect(),
        })
    }

    /// Indexes this area's locations by lowercase name. A city name resolves to that city's first
    /// location, and an alias resolves to the area's main location.
    fn locations_by_name(&self) -> BTreeMap<String, &'static BuiltInLocation> {
        let mut by_name = BTreeMap::new();
        for &location in &self.locations {
            by_name
                .entry(location.city.to_lowercase())
                .or_insert(location);
        }
        for alias in &self.aliases {
            by_name
                .entry(alias.to_lowercase())
                .or_insert(self.locations[0]);
        }
        by_name
    }
}

static AREAS: LazyLock<Vec<MetropolitanArea>> = LazyLock::new(|| {
    let rows = include_str!("metros.csv").lines().skip(1);
    rows.map(|row| MetropolitanArea::parse_row(row).unwrap_or_else(|| panic!("metros.csv: {row}")))
        .collect()
});

/// Lookup table for [`locations_named`], keyed by lowercase name.
static BY_NAME: LazyLock<BTreeMap<String, Vec<&BuiltInLocation>>> = LazyLock::new(|| {
    let mut by_name: BTreeMap<String, Vec<&BuiltInLocation>> = BTreeMap::new();
    for area in metropolitan_areas() {
        for (name, location) in area.locations_by_name() {
            by_name.entry(name).or_default().push(location);
        }
    }

    // City names shadow region names, so `london` doesn't resolve to `ibm:london`.
    let mut regions: BTreeMap<String, Vec<&BuiltInLocation>> = BTreeMap::new();
    for location in all() {
        for name in region_aliases(location) {
            regions
                .entry(name.to_lowercase())
                .or_default()
                .push(location);
        }
    }
    for (name, locations) in regions {
        by_name.entry(name).or_insert(locations);
    }

    // Insert canonical codes last so they override any city with the same name.
    for location in all() {
        by_name.insert(location.name.to_lowercase(), vec![location]);
    }
    by_name
});

/// Returns a cloud region's aliases: its name without the provider prefix, plus any informal names.
fn region_aliases(location: &BuiltInLocation) -> Vec<&'static str> {
    let mut names = Vec::new();
    names.extend(location.provider_and_region().map(|(_, region)| region));
    for (region, common_names) in REGION_ALIASES {
        if region == location.name {
            names.extend(common_names);
        }
    }
    names
}

/// Returns all metro areas in descending order of population.
pub fn metropolitan_areas() -> &'static [MetropolitanArea] {
    &AREAS
}

/// Looks up an edge city's metro area by IATA code.
pub fn metropolitan_area(code: &str) -> Option<&'static MetropolitanArea> {
    AREAS
        .iter()
        .find(|area| area.locations.iter().any(|location| location.name == code))
}

/// Returns the built-in locations that match `name`, ignoring case.
///
/// - A location code (`LHR`) matches only that location.
/// - A city (`London`), metro code (`LON`), or secondary airport (`LGW`) matches one location per
///   metro area with that name.
/// - A bare cloud region (`us-east-1`) matches that region at every provider that has it.
/// - An informal region name (`Oregon`) matches one region.
pub fn locations_named(name: &str) -> Vec<&'static BuiltInLocation> {
    BY_NAME
        .get(&name.to_lowercase())
        .cloned()
        .unwrap_or_default()
}

/// Returns every name that [`locations_named`] resolves to the location `code`. The result is empty
/// if `code` is unknown.
pub fn names_for(code: &str) -> Vec<&'static str> {
    let Some(location) = find(code) else {
        return Vec::new();
    };

    let mut names = vec![location.name];
    names.extend(region_aliases(location));
    if let Some(area) = metropolitan_area(code) {
        names.push(location.city);
        names.extend(&area.aliases);
    }

    // Drop city names and aliases that resolve to a different location in the same metro area.
    names.retain(|name| locations_named(name).contains(&location));
    names
}

#[cfg(test)]
mod tests {
    use super::super::built_in::edge_cities;
    use super::*;

    fn population_thousands(code: &str) -> f64 {
        f64::from(
            metropolitan_area(code)
                .expect("an edge city")
                .population_thousands,
        )
    }

    fn codes_named(name: &str) -> Vec<&'static str> {
        locations_named(name)
            .iter()
            .map(|location| location.name)
            .collect()
    }

    #[test]
    fn each_edge_city_has_one_area() {
        for city in edge_cities() {
            let areas = AREAS
                .iter()
                .filter(|area| area.locations.contains(&city))
                .count();
            assert_eq!(areas, 1, "{}", city.name);
        }

        assert!(AREAS.is_sorted_by(|a, b| a.population_thousands >= b.population_thousands));
    }

    /// Populations must be within 20% of the built-up area figures in the 2023 SimpleMaps World
    /// Cities Database, in millions: Tokyo 37.7, New York 19.0, Nairobi 5.5, and Madrid 6.2.
    /// Frankfurt's metro area must be well above the city proper's 0.76 million.
    #[test]
    fn populations_agree_with_other_sources() {
        for (code, published) in [
            ("NRT", 37_732.0),
            ("EWR", 18_973.0),
            ("NBO", 5_545.0),
            ("MAD", 6_211.0),
        ] {
            assert!(
                (population_thousands(code) / published - 1.0).abs() < 0.2,
                "{code}"
            );
        }

        assert!(population_thousands("FRA") > 1.5 * 764.0);
        assert!(metropolitan_area("aws:us-east-1").is_none());
    }

    #[test]
    fn resolves_city_names_and_codes() {
        for (name, code) in [
            ("NYC", "JFK"),
            ("New York", "JFK"),
            ("Newark", "EWR"),
            ("London", "LHR"),
            ("LON", "LHR"),
            ("TYO", "NRT"),
            ("HND", "NRT"),
            ("Frankfurt", "FRA"),
            ("Portland", "PDX"),
            ("london", "LHR"),
            ("são paulo", "GRU"),
            ("fra", "FRA"),
            ("us-east-1", "aws:us-east-1"),
            ("US-EAST1", "gcp:us-east1"),
            ("westeurope", "azure:westeurope"),
            ("n. virginia", "aws:us-east-1"),
            ("Ireland", "aws:eu-west-1"),
        ] {
            assert_eq!(codes_named(name), [code], "{name}");
        }

        assert_eq!(codes_named("San Jose"), ["SJO", "SJC"]);
        assert!(codes_named("Atlantis").is_empty());
    }

    /// An alias must not collide with a location code or match more than one metro area.
    #[test]
    fn aliases_are_unique() {
        for alias in AREAS.iter().flat_map(|area| &area.aliases) {
            let matches = locations_named(alias);
            assert!(
                matches.len() == 1 && !matches[0].name.eq_ignore_ascii_case(alias),
                "{alias}"
            );
        }
    }

    #[test]
    fn location_names_round_trip() {
        for location in all() {
            for name in names_for(location.name) {
                assert!(locations_named(name).contains(&location), "{name}");
            }
        }

        assert_eq!(names_for("LHR")[..3], ["LHR", "London", "LON"]);
    }
}
