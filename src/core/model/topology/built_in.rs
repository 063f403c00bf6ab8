//! Built-in locations: cities of large edge networks, and cloud regions. `tools/places.py`
//! generates the table; do not edit it.

use std::sync::LazyLock;

use crate::base::geography::{Area, Coordinates};

/// A row of the table of locations.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct BuiltInLocation {
    /// IATA code (`FRA`), or provider and region (`aws:eu-central-1`).
    pub name: &'static str,
    /// The type of the location.
    pub kind: LocationKind,
    /// The city, for display.
    pub city: &'static str,
    /// Country code, ISO 3166-1 alpha-2.
    pub country: &'static str,
    /// Coordinates of the airport or of the city that the provider names; accurate to some tens of
    /// kilometres.
    pub coordinates: Coordinates,
    /// The area of the country, which can differ from that of the nearest hub.
    pub region: Area,
}

/// The type of a built-in location.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LocationKind {
    /// A city with points of presence of edge networks.
    Edge,
    /// A data centre region of a cloud provider.
    Cloud,
}

static LOCATIONS: LazyLock<Vec<BuiltInLocation>> = LazyLock::new(|| {
    let mut locations: Vec<_> = include_str!("places.csv")
        .lines()
        .skip(1)
        .map(|line| parse(line).unwrap_or_else(|| panic!("places.csv: {line}")))
        .collect();
    locations.sort_unstable_by_key(|location| location.name);
    locations
});

fn parse(line: &'static str) -> Option<BuiltInLocation> {
    let mut fields = line.split(',');
    let mut next = || fields.next();
    let location = BuiltInLocation {
        name: next()?,
        kind: match next()? {
            "edge" => LocationKind::Edge,
            "cloud" => LocationKind::Cloud,
            _ => return None,
        },
        city: next()?,
        country: next()?,
        coordinates: Coordinates::new(next()?.parse().ok()?, next()?.parse().ok()?).ok()?,
        region: Area::from_code(next()?)?,
    };
    next().is_none().then_some(location)
}

/// The built-in location with exactly this name; names are case-sensitive.
#[must_use]
pub fn find(name: &str) -> Option<&'static BuiltInLocation> {
    let index = LOCATIONS.binary_search_by_key(&name, |location| location.name);
    index.ok().map(|index| &LOCATIONS[index])
}

/// All edge cities, sorted by name.
pub fn edge_cities() -> impl Iterator<Item = &'static BuiltInLocation> {
    LOCATIONS
        .iter()
        .filter(|location| location.kind == LocationKind::Edge)
}

/// All built-in locations, sorted by name.
pub fn all() -> impl Iterator<Item = &'static BuiltInLocation> {
    LOCATIONS.iter()
}

/// The names of all built-in locations, sorted; for "did you mean" suggestions.
pub fn names() -> impl Iterator<Item = &'static str> {
    LOCATIONS.iter().map(|location| location.name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::geography::great_circle_km;

    /// Frankfurt airport is at 50°02′ N, 8°34′ E.
    #[test]
    fn locations_are_found_by_exact_name() {
        let fra = find("FRA").expect("an edge city");
        let published = Coordinates::new(50.033, 8.567).expect("on the globe");
        assert!(great_circle_km(fra.coordinates, published) < 5.0);
        assert_eq!(
            (fra.kind, fra.city, fra.country, fra.region),
            (LocationKind::Edge, "Frankfurt am Main", "DE", Area::Europe)
        );
        assert_eq!(
            find("ibm:washington-dc").map(|location| location.kind),
            Some(LocationKind::Cloud)
        );
        assert_eq!(find("fra"), None);
        assert_eq!(find(""), None);
    }

    /// 344 codes and 108 cloud regions are the lines of the lists in `tools/places/`.
    #[test]
    fn the_table_is_complete_and_names_are_unique() {
        assert_eq!(edge_cities().count(), 344);
        assert_eq!(names().count(), 344 + 108);
        assert!(names().is_sorted_by(|a, b| a < b));
        assert!(names().all(|name| find(name).is_some_and(|location| location.name == name)));
    }

    /// Two records of the same city must be close together. Each cloud region below is in the named
    /// city.
    #[test]
    fn cloud_regions_are_close_to_their_city() {
        for (cloud, edge) in [
            ("aws:us-east-1", "IAD"),
            ("gcp:asia-northeast1", "NRT"),
            ("azure:southafricanorth", "JNB"),
            ("azure:israelcentral", "TLV"),
            ("ibm:sao-paulo", "GRU"),
        ] {
            let [cloud, edge] = [cloud, edge].map(|name| find(name).expect("a known place"));
            assert!(great_circle_km(cloud.coordinates, edge.coordinates) < 70.0);
            assert_eq!(cloud.region, edge.region);
        }
    }
}
