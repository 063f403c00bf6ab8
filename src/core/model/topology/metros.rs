//! Metropolitan areas of the built-in edge cities: their populations, and other names of their
//! locations. `tools/metros.py` generates the table, mainly from World Urbanization Prospects 2018
//! of the United Nations; do not edit it.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use super::built_in::{BuiltInLocation, all, find};

/// A metropolitan area with at least one edge city.
#[derive(Clone, Debug)]
pub struct MetropolitanArea {
    /// Its built-in locations, the main one first.
    pub locations: Vec<&'static BuiltInLocation>,
    /// Population of the urban agglomeration in 2020, in thousands.
    pub thousands: u32,
    /// Whether the population is not a figure of the United Nations.
    pub is_estimated: bool,
    /// Codes of the area and of further airports, and other names of the city.
    pub aliases: Vec<&'static str>,
}

static AREAS: LazyLock<Vec<MetropolitanArea>> = LazyLock::new(|| {
    let lines = include_str!("metros.csv").lines().skip(1);
    lines
        .map(|line| parse(line).unwrap_or_else(|| panic!("metros.csv: {line}")))
        .collect()
});

fn parse(line: &'static str) -> Option<MetropolitanArea> {
    let mut fields = line.split(',');
    let locations: Option<Vec<_>> = fields.next()?.split(';').map(find).collect();
    let thousands = fields.next()?.parse().ok()?;
    let is_estimated = !fields.next()?.starts_with("UN ");
    let aliases = fields
        .next()?
        .split(';')
        .filter(|alias| !alias.is_empty())
        .collect();
    fields.next().is_none().then_some(MetropolitanArea {
        locations: locations?,
        thousands,
        is_estimated,
        aliases,
    })
}

/// All metropolitan areas, the most populous first.
#[must_use]
pub fn metropolitan_areas() -> &'static [MetropolitanArea] {
    &AREAS
}

/// The metropolitan area of an edge city, by its code.
#[must_use]
pub fn metropolitan_area(code: &str) -> Option<&'static MetropolitanArea> {
    AREAS
        .iter()
        .find(|area| area.locations.iter().any(|location| location.name == code))
}

/// The built-in locations that a name can mean, in upper or lower case: the one with this code
/// (`LHR`), or else those that a city (`London`), a metropolitan area (`LON`) or another airport
/// (`LGW`) stands for, one for each area.
#[must_use]
pub fn locations_named(name: &str) -> Vec<&'static BuiltInLocation> {
    BY_NAME
        .get(&name.to_lowercase())
        .cloned()
        .unwrap_or_default()
}

/// The results of [`locations_named`], by name in lower case.
static BY_NAME: LazyLock<BTreeMap<String, Vec<&BuiltInLocation>>> = LazyLock::new(|| {
    let mut by_name: BTreeMap<String, Vec<&BuiltInLocation>> = BTreeMap::new();
    for area in AREAS.iter() {
        let by_city = area
            .locations
            .iter()
            .map(|&location| (location.city, location));
        let by_alias = area.aliases.iter().map(|&alias| (alias, area.locations[0]));
        let mut in_area = BTreeMap::new();
        for (name, location) in by_city.chain(by_alias) {
            in_area.entry(name.to_lowercase()).or_insert(location);
        }
        in_area
            .into_iter()
            .for_each(|(name, location)| by_name.entry(name).or_default().push(location));
    }
    by_name.extend(all().map(|location| (location.name.to_lowercase(), vec![location])));
    by_name
});

/// All names that [`locations_named`] accepts for the location with this code; empty for other
/// codes.
#[must_use]
pub fn names_of(code: &str) -> Vec<&'static str> {
    let Some(location) = find(code) else {
        return Vec::new();
    };
    let Some(area) = metropolitan_area(code) else {
        return vec![location.name];
    };
    let names = [&[location.name, location.city], &area.aliases[..]].concat();
    names
        .into_iter()
        .filter(|name| locations_named(name).contains(&location))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::super::built_in::edge_cities;
    use super::*;

    #[test]
    fn each_edge_city_has_one_area() {
        for city in edge_cities() {
            let areas = AREAS
                .iter()
                .filter(|area| area.locations.contains(&city))
                .count();
            assert_eq!(areas, 1, "{}", city.name);
        }
        assert!(AREAS.is_sorted_by(|a, b| a.thousands >= b.thousands));
    }

    /// The SimpleMaps World Cities Database of 2023 has built-up urban areas for these cities
    /// (Tokyo 37.7, New York 19.0, Nairobi 5.5, Madrid 6.2 million). Within the limits of Frankfurt
    /// live 0.76 million people.
    #[test]
    fn populations_agree_with_other_sources() {
        let thousands =
            |code: &str| f64::from(metropolitan_area(code).expect("an edge city").thousands);
        for (code, other) in [
            ("NRT", 37_732.0),
            ("EWR", 18_973.0),
            ("NBO", 5_545.0),
            ("MAD", 6_211.0),
        ] {
            assert!((thousands(code) / other - 1.0).abs() < 0.2, "{code}");
        }
        assert!(thousands("FRA") > 1.5 * 764.0);
        assert!(metropolitan_area("aws:us-east-1").is_none());
    }

    #[test]
    fn cities_and_their_codes_name_locations() {
        let names = |name| {
            locations_named(name)
                .iter()
                .map(|location| location.name)
                .collect::<Vec<_>>()
        };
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
        ] {
            assert_eq!(names(name), [code], "{name}");
        }
        assert_eq!(names("San Jose"), ["SJO", "SJC"]);
        assert!(names("Atlantis").is_empty());
    }

    /// An alias must not hide a location or mean two areas.
    #[test]
    fn aliases_are_unique() {
        for alias in AREAS.iter().flat_map(|area| &area.aliases) {
            let found = locations_named(alias);
            assert!(
                found.len() == 1 && !found[0].name.eq_ignore_ascii_case(alias),
                "{alias}"
            );
        }
    }

    #[test]
    fn every_name_of_a_location_leads_to_it() {
        for location in all() {
            for name in names_of(location.name) {
                assert!(locations_named(name).contains(&location), "{name}");
            }
        }
        assert_eq!(names_of("LHR")[..3], ["LHR", "London", "LON"]);
    }
}
