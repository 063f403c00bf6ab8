//! Built-in locations: cities of large edge networks, and cloud regions. `tools/locations.py`
//! generates the table; do not edit it.

use std::sync::LazyLock;

use edgelag_base::geography::{Area, Coordinates};

/// An edge city or a cloud region that every scenario can name.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct BuiltInLocation {
    /// IATA code (`FRA`), or provider and region (`aws:eu-central-1`).
    pub name: &'static str,
    /// Whether it is an edge city or a cloud region.
    pub(crate) kind: LocationKind,
    /// The city, for display.
    pub city: &'static str,
    /// Country code, ISO 3166-1 alpha-2.
    pub country: &'static str,
    /// Coordinates of the airport or of the city that the provider names; accurate to some tens of
    /// kilometers.
    pub coordinates: Coordinates,
    /// The area of the country, which can differ from that of the nearest hub.
    pub region: Area,
}

impl BuiltInLocation {
    /// The display name: the city of an airport code, or the name of a cloud region.
    pub fn label(&self) -> &'static str {
        match self.kind {
            LocationKind::Edge => self.city.trim_end_matches(" am Main"),
            LocationKind::Cloud => self.name,
        }
    }

    /// The provider of a cloud region, and the provider's name for it: `aws` and `us-east-1`.
    pub(super) fn provider_and_region(&self) -> Option<(&'static str, &'static str)> {
        self.name.split_once(':')
    }
}

/// The type of a built-in location.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum LocationKind {
    /// A city with points of presence of edge networks.
    Edge,
    /// A data center region of a cloud provider.
    Cloud,
}

/// Sorted by name.
static LOCATIONS: LazyLock<Vec<BuiltInLocation>> = LazyLock::new(|| {
    let rows = include_str!("locations.csv").lines().skip(1);
    let mut locations: Vec<BuiltInLocation> = rows
        .map(|row| parse_row(row).unwrap_or_else(|| panic!("locations.csv: {row}")))
        .collect();

    locations.sort_unstable_by_key(|location| location.name);
    locations
});

/// The table has no quoted fields, so names can be borrowed from its text.
fn parse_row(row: &'static str) -> Option<BuiltInLocation> {
    let fields: Vec<&str> = row.split(',').collect();
    let [name, kind, city, country, latitude, longitude, region] = fields[..] else {
        return None;
    };

    let kind = match kind {
        "edge" => LocationKind::Edge,
        "cloud" => LocationKind::Cloud,
        _ => return None,
    };
    let latitude = latitude.parse().ok()?;
    let longitude = longitude.parse().ok()?;

    Some(BuiltInLocation {
        name,
        kind,
        city,
        country,
        coordinates: Coordinates::new(latitude, longitude).ok()?,
        region: Area::from_code(region)?,
    })
}

/// The built-in location with exactly this name; names are case-sensitive.
pub fn find(name: &str) -> Option<&'static BuiltInLocation> {
    let index = LOCATIONS
        .binary_search_by_key(&name, |location| location.name)
        .ok()?;
    Some(&LOCATIONS[index])
}

/// All edge cities, sorted by name.
pub fn edge_cities() -> impl Iterator<Item = &'static BuiltInLocation> {
    all().filter(|location| location.kind == LocationKind::Edge)
}

/// The regions of a cloud provider such as `aws`, in any case; none for other names.
pub fn provider_regions(name: &str) -> impl Iterator<Item = &'static BuiltInLocation> {
    all().filter(move |location| {
        let parts = location.provider_and_region();
        parts.is_some_and(|(provider, _)| provider.eq_ignore_ascii_case(name))
    })
}

/// All built-in locations, sorted by name.
pub fn all() -> impl Iterator<Item = &'static BuiltInLocation> {
    LOCATIONS.iter()
}

/// The names of all built-in locations, sorted; for "did you mean" suggestions.
pub fn names() -> impl Iterator<Item = &'static str> {
    all().map(|location| location.name)
}

#[cfg(test)]
mod tests {
    use super::*;
    use edgelag_base::geography::great_circle_km;

    /// Frankfurt airport is at 50°02′ N, 8°34′ E.
    #[test]
    fn find_requires_exact_name() {
        let fra = find("FRA").expect("an edge city");
        let published = Coordinates::new(50.033, 8.567).expect("on the globe");
        assert!(great_circle_km(fra.coordinates, published) < 5.0);
        assert_eq!(fra.kind, LocationKind::Edge);
        assert_eq!(fra.city, "Frankfurt am Main");
        assert_eq!(fra.country, "DE");
        assert_eq!(fra.region, Area::Europe);

        let washington = find("ibm:washington-dc").expect("a cloud region");
        assert_eq!(washington.kind, LocationKind::Cloud);

        assert_eq!(find("fra"), None);
        assert_eq!(find(""), None);
    }

    /// 344 codes and 108 cloud regions are the lines of the lists in `tools/locations/`.
    #[test]
    fn table_is_complete_with_unique_names() {
        assert_eq!(edge_cities().count(), 344);
        assert_eq!(names().count(), 344 + 108);
        assert!(names().is_sorted_by(|a, b| a < b));

        for name in names() {
            assert_eq!(find(name).map(|location| location.name), Some(name));
        }
    }

    /// Two records of the same city must be close together. Each cloud region below is in the named
    /// city.
    #[test]
    fn cloud_regions_are_near_their_cities() {
        for (cloud, edge) in [
            ("aws:us-east-1", "IAD"),
            ("gcp:asia-northeast1", "NRT"),
            ("azure:southafricanorth", "JNB"),
            ("azure:israelcentral", "TLV"),
            ("ibm:sao-paulo", "GRU"),
        ] {
            let cloud = find(cloud).expect("a cloud region");
            let edge = find(edge).expect("an edge city");

            assert!(great_circle_km(cloud.coordinates, edge.coordinates) < 70.0);
            assert_eq!(cloud.region, edge.region);
        }
    }
}
