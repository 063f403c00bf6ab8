//! Estimates round-trip times from geographic coordinates.
//!
//! Long-haul cables don't follow great circles: traffic from Europe to the Gulf detours through the
//! Red Sea. So we use great-circle distance only within a region, and take the shortest path
//! through a graph of cable hubs between regions.
//!
//! The hubs, links, and backbone profile constants were fitted to public RTT measurements from two
//! cloud providers (2026; see the guide's Network page). On those providers, the error across
//! location pairs is 7% at the median and 22% at p90. On held-out providers, it is 6–7% and 12–21%.
//! For comparison, the median difference between two providers on the same city pair is 5.5–7.7%.
//!
//! The worst outliers are India–Europe and Africa–Asia, where a provider appears to route the long
//! way around the globe. Measured RTTs there reach three times the estimate.

use std::sync::LazyLock;

use edgelag_base::geography::{Area, Coordinates, great_circle_km};

use super::profile::Profile;

/// A network path endpoint and the region it routes through.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct PathEnd {
    /// The endpoint's geographic position.
    pub coordinates: Coordinates,
    /// The region whose hubs carry this endpoint's inter-region traffic.
    pub region: Area,
}

impl PathEnd {
    /// Creates an endpoint at `coordinates` and assigns it to the nearest hub's region.
    pub fn near(coordinates: Coordinates) -> PathEnd {
        PathEnd {
            coordinates,
            region: HubGraph::world().nearest_hub(coordinates).region,
        }
    }
}

/// A [`PathEnd`] with precomputed distances to its region's hubs, for reuse across path queries.
#[derive(Clone, Debug)]
pub struct HubDistances {
    end: PathEnd,
    hubs: Vec<HubDistance>,
}

#[derive(Clone, Copy, Debug)]
struct HubDistance {
    /// Index into `HubGraph::hubs`.
    hub: usize,
    km: f64,
}

/// A graph of hubs (cities where long-haul cables meet) with precomputed all-pairs shortest paths.
pub struct HubGraph {
    hubs: Vec<Hub>,
    /// `km[a][b]` is the shortest distance from hub `a` to hub `b`, in kilometers.
    km: Vec<Vec<f64>>,
}

static WORLD: LazyLock<HubGraph> =
    LazyLock::new(|| HubGraph::parse(include_str!("hubs.csv"), include_str!("hub_links.csv")));

impl HubGraph {
    /// Returns the built-in worldwide graph.
    pub fn world() -> &'static HubGraph {
        &WORLD
    }

    fn parse(hub_table: &'static str, link_table: &'static str) -> HubGraph {
        let hubs: Vec<Hub> = rows(hub_table)
            .map(|row| Hub::parse(row).unwrap_or_else(|| panic!("hubs.csv: {row}")))
            .collect();

        // Connect hubs in the same region by land, then add the explicit links from `link_table`.
        let mut km: Vec<Vec<f64>> = hubs
            .iter()
            .map(|from| hubs.iter().map(|to| from.land_km(to)).collect())
            .collect();
        for row in rows(link_table) {
            let [a, b] = parse_link(row, &hubs).unwrap_or_else(|| panic!("hub_links.csv: {row}"));
            let length = great_circle_km(hubs[a].coordinates, hubs[b].coordinates);
            km[a][b] = length;
            km[b][a] = length;
        }

        find_shortest_paths(&mut km);
        assert!(
            km.iter().flatten().all(|km| km.is_finite()),
            "the hub graph must be connected"
        );
        HubGraph { hubs, km }
    }

    fn nearest_hub(&self, coordinates: Coordinates) -> &Hub {
        let distance = |hub: &Hub| great_circle_km(hub.coordinates, coordinates);
        self.hubs
            .iter()
            .min_by(|a, b| distance(a).total_cmp(&distance(b)))
            .expect("the world has hubs")
    }

    /// Computes the great-circle distance from `end` to each hub in its region.
    pub fn hub_distances(&self, end: PathEnd) -> HubDistances {
        let mut hubs = Vec::new();
        for (index, hub) in self.hubs.iter().enumerate() {
            if hub.region == end.region {
                let km = great_circle_km(hub.coordinates, end.coordinates);
                hubs.push(HubDistance { hub: index, km });
            }
        }
        HubDistances { end, hubs }
    }

    /// Returns the path length in kilometers. The result is never less than the great-circle
    /// distance, and is bit-identical in both directions.
    pub(crate) fn path_km(&self, from: &HubDistances, to: &HubDistances) -> f64 {
        if from.end.region == to.end.region {
            return great_circle_km(from.end.coordinates, to.end.coordinates);
        }

        let mut shortest = f64::INFINITY;
        for departure in &from.hubs {
            for arrival in &to.hubs {
                // Floating-point addition isn't associative, so sum the two endpoint legs first to
                // keep the result exactly symmetric.
                let to_hubs = departure.km + arrival.km;
                let between_hubs = self.km[departure.hub][arrival.hub];
                shortest = shortest.min(to_hubs + between_hubs);
            }
        }
        shortest
    }

    /// Estimates the typical round-trip time between two endpoints, in milliseconds, excluding
    /// jitter.
    pub fn round_trip_ms(&self, profile: Profile, from: &HubDistances, to: &HubDistances) -> f64 {
        profile.round_trip_ms(self.path_km(from, to))
    }
}

struct Hub {
    code: &'static str,
    coordinates: Coordinates,
    region: Area,
    /// Whether this hub is a cable landing point with no land route to the region's other hubs.
    /// Endpoints in the region can still use it, as Cairo uses Alexandria.
    sea_only: bool,
}

impl Hub {
    fn parse(row: &'static str) -> Option<Hub> {
        let fields: Vec<&str> = row.split(',').collect();
        let [code, latitude, longitude, region, sea_only] = fields[..] else {
            return None;
        };

        let latitude = latitude.parse().ok()?;
        let longitude = longitude.parse().ok()?;
        let sea_only = match sea_only {
            "0" => false,
            "1" => true,
            _ => return None,
        };

        Some(Hub {
            code,
            coordinates: Coordinates::new(latitude, longitude).ok()?,
            region: Area::from_code(region)?,
            sea_only,
        })
    }

    /// Returns the overland distance to `other`, or infinity if there is no land route.
    fn land_km(&self, other: &Hub) -> f64 {
        if self.code == other.code {
            0.0
        } else if self.region == other.region && !self.sea_only && !other.sea_only {
            great_circle_km(self.coordinates, other.coordinates)
        } else {
            f64::INFINITY
        }
    }
}

/// Iterates over a CSV table's rows, skipping the header.
fn rows(table: &'static str) -> impl Iterator<Item = &'static str> {
    table.lines().skip(1)
}

/// Parses a `from,to` row into hub indices. Returns `None` if the row is malformed or a hub is
/// unknown.
fn parse_link(row: &str, hubs: &[Hub]) -> Option<[usize; 2]> {
    let (from, to) = row.split_once(',')?;
    let from = hubs.iter().position(|hub| hub.code == from)?;
    let to = hubs.iter().position(|hub| hub.code == to)?;
    Some([from, to])
}

/// Runs Floyd-Warshall in place, replacing direct link lengths with shortest path lengths.
fn find_shortest_paths(km: &mut [Vec<f64>]) {
    let hubs = km.len();
    for via in 0..hubs {
        for from in 0..hubs {
            for to in 0..hubs {
                km[from][to] = km[from][to].min(km[from][via] + km[via][to]);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const PROFILES: [Profile; 2] = [Profile::Backbone, Profile::PublicInternet];

    fn at(latitude_deg: f64, longitude_deg: f64) -> Coordinates {
        Coordinates::new(latitude_deg, longitude_deg).expect("on the globe")
    }

    fn end(latitude_deg: f64, longitude_deg: f64, region: Area) -> PathEnd {
        PathEnd {
            coordinates: at(latitude_deg, longitude_deg),
            region,
        }
    }

    fn assert_close(actual: f64, expected: f64, tolerance: f64) {
        assert!(
            (actual - expected).abs() <= tolerance,
            "{actual} is not within {tolerance} of {expected}"
        );
    }

    /// Returns edge-case endpoints, repeated for every region: poles, antipodes, the date line, and
    /// cities near and far from hubs.
    fn ends() -> Vec<PathEnd> {
        let points = [
            at(90.0, 0.0),
            at(-90.0, 0.0),
            at(0.0, 180.0),
            at(0.0, -180.0),
            at(40.4, -3.7),
            at(-40.4, 176.3),
            at(28.6, 77.1),
            at(-34.8, -58.5),
            at(-1.3, 36.9),
        ];

        let mut ends = Vec::new();
        for coordinates in points {
            for region in Area::ALL {
                ends.push(PathEnd {
                    coordinates,
                    region,
                });
            }
        }
        ends
    }

    fn path_km(from: PathEnd, to: PathEnd) -> f64 {
        let world = HubGraph::world();
        world.path_km(&world.hub_distances(from), &world.hub_distances(to))
    }

    /// Expected values are summed by hand from rounded link lengths, in km. Marseille to Dubai goes
    /// by sea: Alexandria (2537), Jeddah (1421), Djibouti (1176), Salalah (1328), Dubai (920).
    /// Perth to Mumbai goes via Singapore (3916 + 3901); a stop in Chennai would add 27.
    #[test]
    fn paths_follow_cables() {
        let marseille = end(43.3, 5.4, Area::Europe);
        let dubai = end(25.2, 55.3, Area::MiddleEast);
        assert_close(path_km(marseille, dubai), 7_382.0, 3.0);

        let perth = end(-31.95, 115.9, Area::Oceania);
        let mumbai = end(19.1, 72.9, Area::SouthAsia);
        assert_close(path_km(perth, mumbai), 7_817.0, 1.0);
    }

    /// Both endpoints are in Tel Aviv, but one is assigned to Europe. Packets must detour through
    /// the nearest hub, Alexandria, so the hand-computed distance is 2 × 472 km.
    #[test]
    fn endpoints_use_only_regional_hubs() {
        let in_levant = end(32.0, 34.8, Area::Levant);
        let in_europe = end(32.0, 34.8, Area::Europe);

        assert_eq!(path_km(in_levant, in_levant), 0.0);
        assert_close(path_km(in_levant, in_europe), 944.0, 1.5);
    }

    /// Checks that paths are symmetric, no shorter than the great circle (up to rounding), and no
    /// faster than light in fiber (0.979 ms of RTT per 100 km).
    #[test]
    fn invariants_hold_even_at_poles_and_antipodes() {
        let world = HubGraph::world();
        let ends: Vec<HubDistances> = ends()
            .into_iter()
            .map(|end| world.hub_distances(end))
            .collect();

        for from in &ends {
            for to in &ends {
                let km = world.path_km(from, to);
                assert_eq!(km.to_bits(), world.path_km(to, from).to_bits());
                assert!(km >= great_circle_km(from.end.coordinates, to.end.coordinates) - 1e-3);

                for profile in PROFILES {
                    let ms = world.round_trip_ms(profile, from, to);
                    assert!(ms.is_finite() && ms > 0.979 * km / 100.0);
                }
            }
        }
    }

    /// Each test city's nearest hub is in the same country or a neighboring one.
    #[test]
    fn nearest_hub_determines_region() {
        assert_eq!(PathEnd::near(at(48.2, 16.4)).region, Area::Europe);
        assert_eq!(PathEnd::near(at(-37.8, 145.0)).region, Area::Oceania);
        assert_eq!(PathEnd::near(at(-34.6, -58.4)).region, Area::SouthAmerica);
        assert_eq!(PathEnd::near(at(35.7, 139.7)).region, Area::EastAsia);
    }
}
