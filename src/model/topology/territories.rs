//! Approximates a country, a continent, or the world with a few population-weighted cities.
//!
//! `countries.csv` has a row for every country with a built-in location, keyed by ISO 3166-1 code.
//! Each row lists the continent as its first region. Continents follow UN M49 with two exceptions:
//! Cyprus is in Europe, and North America includes Central America and the Caribbean.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use edgelag_base::geography::great_circle_km;

use super::Location;
use super::built_in::{BuiltInLocation, edge_cities, find};
use super::metros::{MetropolitanArea, locations_named, metropolitan_areas};

const WORLD: &str = "world";

/// Number of cities that represent the world. More cities mean longer runs.
const WORLD_CITIES: usize = 30;

/// Maximum number of cities that represent any territory other than the world.
const MAX_CITIES: usize = 8;

/// Country names and codes that have two common meanings, with an unambiguous name for each
/// meaning.
const AMBIGUOUS_NAMES: [(&str, [&str; 2]); 4] = [
    ("Georgia", ["Atlanta", "GE"]),
    ("LA", ["Los Angeles", "Laos"]),
    ("NA", ["North America", "Namibia"]),
    ("SA", ["South America", "Saudi Arabia"]),
];

/// A country, a group of countries such as a continent, or the world.
#[derive(Debug)]
pub struct Territory {
    /// Accepted names, with the canonical name first.
    names: Vec<&'static str>,
    /// ISO 3166-1 codes of the member countries.
    countries: Vec<&'static str>,
}

/// A city that represents part of a territory's traffic.
#[derive(Clone, Copy, Debug)]
pub struct WeightedCity {
    /// The city's primary location.
    pub location: &'static BuiltInLocation,
    /// Fraction of the territory's traffic assigned to this city. A territory's fractions sum to 1.
    pub fraction: f64,
}

/// A row of `countries.csv`.
struct Country {
    code: &'static str,
    names: Vec<&'static str>,
    regions: Vec<&'static str>,
}

static COUNTRIES: LazyLock<Vec<Country>> = LazyLock::new(|| {
    let rows = include_str!("countries.csv").lines().skip(1);
    rows.map(|row| Country::parse_row(row).unwrap_or_else(|| panic!("countries.csv: {row}")))
        .collect()
});

static TERRITORIES: LazyLock<Vec<Territory>> = LazyLock::new(|| {
    let mut regions: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for country in COUNTRIES.iter() {
        for &region in country.regions.iter().chain(&[WORLD]) {
            regions.entry(region).or_default().push(country.code);
        }
    }

    let regions = regions.into_iter().map(|(name, countries)| Territory {
        names: vec![name],
        countries,
    });
    let countries = COUNTRIES.iter().map(|country| Territory {
        names: [&country.names[..], &[country.code]].concat(),
        countries: vec![country.code],
    });
    regions.chain(countries).collect()
});

/// Representative cities, keyed by territory name. Kept out of [`TERRITORIES`] so that a name
/// lookup doesn't trigger city selection.
static CITIES: LazyLock<BTreeMap<&str, Vec<WeightedCity>>> = LazyLock::new(|| {
    let territories = TERRITORIES.iter();
    territories
        .map(|territory| (territory.name(), territory.select_cities()))
        .collect()
});

impl Country {
    fn parse_row(row: &'static str) -> Option<Country> {
        let fields: Vec<&str> = row.split(',').collect();
        let [code, names, regions] = fields[..] else {
            return None;
        };

        Some(Country {
            code,
            names: names.split(';').collect(),
            regions: regions.split(';').collect(),
        })
    }
}

impl Territory {
    /// Looks up a territory by name or country code, ignoring case and treating hyphens as spaces.
    ///
    /// Returns `None` if the name is unknown, is [ambiguous](ambiguous_meanings), or also names a
    /// location, as `Singapore` and `Ireland` do.
    pub fn from_name(name: &str) -> Option<&'static Territory> {
        if !locations_named(name).is_empty() || ambiguous_meanings(name).is_some() {
            return None;
        }

        let name = name.replace('-', " ");
        TERRITORIES.iter().find(|territory| {
            let mut names = territory.names.iter();
            names.any(|alias| alias.eq_ignore_ascii_case(&name))
        })
    }

    /// Returns every territory's canonical name. Aliases and country codes aren't included.
    pub fn all_names() -> impl Iterator<Item = &'static str> {
        TERRITORIES.iter().map(Territory::name)
    }

    /// Returns the canonical name, such as `Europe` or `United States`.
    pub fn name(&self) -> &'static str {
        self.names[0]
    }

    /// Returns the territory's representative cities, most populous first. The slice is never
    /// empty.
    pub fn cities(&self) -> &'static [WeightedCity] {
        &CITIES[self.name()]
    }

    /// Returns `true` if `location` is in this territory. A custom location is assumed to be in the
    /// same country as its nearest edge city.
    pub fn contains(&self, location: &Location) -> bool {
        let built_in = find(&location.name).or_else(|| nearest_edge_city(location));
        self.name() == WORLD || built_in.is_some_and(|city| self.countries.contains(&city.country))
    }

    /// Picks large, well-separated cities by weighted farthest-first traversal.
    ///
    /// The traversal starts at the largest metro area, then repeatedly picks the area that
    /// maximizes population² × distance to the nearest earlier pick. A city's weight is the total
    /// population of the areas closest to it.
    fn select_cities(&self) -> Vec<WeightedCity> {
        let mut candidates: Vec<Candidate> = metropolitan_areas()
            .iter()
            .filter(|area| self.countries.contains(&area.locations[0].country))
            .map(Candidate::new)
            .collect();
        let count = if self.name() == WORLD {
            WORLD_CITIES
        } else {
            MAX_CITIES.min(candidates.len())
        };

        let mut next = 0;
        for _ in 0..count {
            let selected = candidates[next].location;
            for candidate in &mut candidates {
                candidate.update_nearest(next, selected);
            }
            next = (0..candidates.len())
                .max_by(|&a, &b| candidates[a].score().total_cmp(&candidates[b].score()))
                .expect("the loop runs only if there are candidates");
        }

        let total: f64 = candidates.iter().map(|area| area.population).sum();
        let mut populations: BTreeMap<usize, f64> = BTreeMap::new();
        for candidate in &candidates {
            *populations.entry(candidate.nearest).or_default() += candidate.population;
        }
        populations
            .into_iter()
            .map(|(selected, population)| WeightedCity {
                location: candidates[selected].location,
                fraction: population / total,
            })
            .collect()
    }
}

/// Per-metro-area state for city selection.
struct Candidate {
    location: &'static BuiltInLocation,
    population: f64,
    /// Index of the nearest candidate selected so far.
    nearest: usize,
    distance_km: f64,
}

impl Candidate {
    fn new(area: &MetropolitanArea) -> Candidate {
        Candidate {
            location: area.locations[0],
            population: f64::from(area.population_thousands),
            nearest: 0,
            distance_km: f64::INFINITY,
        }
    }

    fn update_nearest(&mut self, index: usize, selected: &BuiltInLocation) {
        let distance_km = great_circle_km(self.location.coordinates, selected.coordinates);
        if distance_km < self.distance_km {
            self.nearest = index;
            self.distance_km = distance_km;
        }
    }

    fn score(&self) -> f64 {
        self.population * self.population * self.distance_km
    }
}

fn nearest_edge_city(location: &Location) -> Option<&'static BuiltInLocation> {
    let here = location.coordinates?;
    let distances = edge_cities().map(|city| (great_circle_km(here, city.coordinates), city));
    let (_, city) = distances.min_by(|a, b| a.0.total_cmp(&b.0))?;
    Some(city)
}

/// Returns the name of the continent that `location` is on.
///
/// # Panics
/// Panics if the location's country is missing from `countries.csv`. A test checks that none are.
pub fn continent_for(location: &BuiltInLocation) -> &'static str {
    let mut countries = COUNTRIES.iter();
    let country = countries.find(|country| country.code == location.country);
    country.expect("each country is listed").regions[0]
}

/// Returns both meanings of an ambiguous name such as `NA`, or `None` for any other name.
pub fn ambiguous_meanings(name: &str) -> Option<[&'static str; 2]> {
    let mut entries = AMBIGUOUS_NAMES.into_iter();
    let (_, meanings) = entries.find(|(entry_name, _)| entry_name.eq_ignore_ascii_case(name))?;
    Some(meanings)
}

#[cfg(test)]
mod tests {
    use super::super::built_in::all;
    use super::*;

    fn city_codes(name: &str) -> Vec<&'static str> {
        let cities = Territory::from_name(name).expect(name).cities();
        cities.iter().map(|city| city.location.name).collect()
    }

    #[test]
    fn cities_lie_in_territory_and_fractions_sum_to_one() {
        for territory in TERRITORIES.iter() {
            let name = territory.name();
            let cities = territory.cities();
            let total: f64 = cities.iter().map(|city| city.fraction).sum();

            assert!((total - 1.0).abs() < 1e-12, "{name}");
            assert!(name == WORLD || cities.len() <= 8, "{name}");
            for city in cities {
                assert!(territory.contains(&city.location.into()), "{name}");
            }
        }
        assert_eq!(city_codes("World").len(), 30);
    }

    /// Tokyo and Osaka must be weighted by their own populations (37,393,000 and 19,165,000). Japan
    /// has fewer than eight edge cities, so all are selected and none absorbs another's population.
    #[test]
    fn fractions_are_proportional_to_population() {
        let cities = Territory::from_name("jp").unwrap().cities();
        assert_eq!(city_codes("Japan"), ["NRT", "KIX", "FUK", "OKA"]);
        assert!((cities[0].fraction / cities[1].fraction - 37_393.0 / 19_165.0).abs() < 1e-12);
    }

    #[test]
    fn continents_are_geographic() {
        for location in all() {
            assert!(Territory::from_name(continent_for(location)).is_some());
        }

        // Cairo is in Africa, even though the network model follows cable routes and groups it with
        // Europe.
        assert_eq!(continent_for(find("CAI").unwrap()), "Africa");
        assert!(city_codes("Europe").contains(&"LHR"));
        assert_eq!(city_codes("north-america"), city_codes("North America"));
    }

    #[test]
    fn locations_and_ambiguous_names_are_not_territories() {
        for name in ["Singapore", "ireland", "NA", "sa"] {
            assert!(Territory::from_name(name).is_none(), "{name}");
        }

        for meaning in AMBIGUOUS_NAMES.iter().flat_map(|(_, meanings)| meanings) {
            let is_location = locations_named(meaning).len() == 1;
            assert!(is_location || Territory::from_name(meaning).is_some());
        }
    }
}
