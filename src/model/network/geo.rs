//! Round-trip times from geography. Cables do not follow great circles: from Europe to the Gulf
//! they pass through the Red Sea. The path length is therefore the great circle within a region,
//! and the shortest path over a graph of hubs between regions.
//!
//! The hubs, the links and the constants of the backbone profile were fitted to public round-trip
//! measurements of two clouds (2026; see the page Network of the guide).
//!
//! On these two clouds, the estimate is within 7% of the measurement for half of all pairs, and
//! within 22% for nine tenths. On clouds that were not used for the fit, these errors are 6 to 7
//! % and 12 to 21%. For comparison, two providers differ by 5.5 to 7.7% in the median between the
//! same two cities.
//!
//! The largest errors occur where a cloud seems to route traffic around the other side of the
//! world, between India and Europe or between Africa and Asia. There, the measurement is up to
//! three times the estimate.

use std::sync::LazyLock;

use edgelag_base::geography::{Area, Coordinates, great_circle_km};

use super::profile::Profile;

/// One end of a path: its coordinates and the region whose hubs it uses.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct PathEnd {
    /// The location where packets start or arrive.
    pub coordinates: Coordinates,
    /// The region whose hubs connect it to other regions.
    pub region: Area,
}

impl PathEnd {
    /// An end that uses the region of the nearest hub.
    pub fn near(coordinates: Coordinates) -> PathEnd {
        PathEnd {
            coordinates,
            region: HubGraph::world().nearest_hub(coordinates).region,
        }
    }
}

/// A [`PathEnd`] and its distances to the hubs of its region. Computing the distances once saves
/// work for every path from or to this end.
#[derive(Clone, Debug)]
pub struct HubDistances {
    end: PathEnd,
    hubs: Vec<HubDistance>,
}

#[derive(Clone, Copy, Debug)]
struct HubDistance {
    /// The index of the hub in its graph.
    hub: usize,
    km: f64,
}

/// Cities where long-distance cables meet, and the shortest path between any two of them.
pub struct HubGraph {
    hubs: Vec<Hub>,
    /// The shortest path lengths in kilometers, by the indices of both hubs.
    km: Vec<Vec<f64>>,
}

static WORLD: LazyLock<HubGraph> =
    LazyLock::new(|| HubGraph::parse(include_str!("hubs.csv"), include_str!("hub_links.csv")));

impl HubGraph {
    /// The built-in graph, which covers the whole earth.
    pub fn world() -> &'static HubGraph {
        &WORLD
    }

    fn parse(hub_table: &'static str, link_table: &'static str) -> HubGraph {
        let hubs: Vec<Hub> = rows(hub_table)
            .map(|row| Hub::parse(row).unwrap_or_else(|| panic!("hubs.csv: {row}")))
            .collect();

        // Hubs of one region are connected over land; the table lists the other links.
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

    /// Computes the distances from an end to the hubs of its region.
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

    /// The path length in kilometers: at least the great circle, and bitwise equal in both
    /// directions.
    pub(crate) fn path_km(&self, from: &HubDistances, to: &HubDistances) -> f64 {
        if from.end.region == to.end.region {
            return great_circle_km(from.end.coordinates, to.end.coordinates);
        }

        let mut shortest = f64::INFINITY;
        for departure in &from.hubs {
            for arrival in &to.hubs {
                // Floating-point addition is not associative. Adding the two outer distances first
                // gives exactly the same sum in both directions.
                let to_hubs = departure.km + arrival.km;
                let between_hubs = self.km[departure.hub][arrival.hub];
                shortest = shortest.min(to_hubs + between_hubs);
            }
        }
        shortest
    }

    /// The typical round-trip time between two ends in milliseconds, without jitter.
    pub fn round_trip_ms(&self, profile: Profile, from: &HubDistances, to: &HubDistances) -> f64 {
        profile.round_trip_ms(self.path_km(from, to))
    }
}

struct Hub {
    code: &'static str,
    coordinates: Coordinates,
    region: Area,
    /// A landing point without a land route to the other hubs of its region. Other locations of the
    /// region still reach it: Cairo, for example, connects through Alexandria.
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

    /// The distance between two hubs over land; infinite if there is no land route.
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

/// The lines of a table after its header.
fn rows(table: &'static str) -> impl Iterator<Item = &'static str> {
    table.lines().skip(1)
}

/// The indices of the two hubs that a row names.
fn parse_link(row: &str, hubs: &[Hub]) -> Option<[usize; 2]> {
    let (from, to) = row.split_once(',')?;
    let from = hubs.iter().position(|hub| hub.code == from)?;
    let to = hubs.iter().position(|hub| hub.code == to)?;
    Some([from, to])
}

/// Turns a matrix of the lengths of direct links into a matrix of the lengths of shortest paths
/// (Floyd-Warshall algorithm).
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

    /// Poles, antipodes, the date line, and cities near and far from hubs, each in every region.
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

    /// By hand, from the rounded lengths of the links in km. Marseille to Dubai by sea: 2537 to
    /// Alexandria, 1421 Jeddah, 1176 Djibouti, 1328 Salalah, 920 Dubai. Perth to Mumbai: 3916 to
    /// Singapore, 3901 Mumbai; through Chennai it would be 27 more.
    #[test]
    fn paths_follow_cables() {
        let marseille = end(43.3, 5.4, Area::Europe);
        let dubai = end(25.2, 55.3, Area::MiddleEast);
        assert_close(path_km(marseille, dubai), 7_382.0, 3.0);

        let perth = end(-31.95, 115.9, Area::Oceania);
        let mumbai = end(19.1, 72.9, Area::SouthAsia);
        assert_close(path_km(perth, mumbai), 7_817.0, 1.0);
    }

    /// By hand: from Tel Aviv to an end at the same coordinates that uses the hubs of Europe,
    /// packets travel to the nearest of the hubs, Alexandria, and back: twice 472 km.
    #[test]
    fn endpoints_use_only_regional_hubs() {
        let in_levant = end(32.0, 34.8, Area::Levant);
        let in_europe = end(32.0, 34.8, Area::Europe);

        assert_eq!(path_km(in_levant, in_levant), 0.0);
        assert_close(path_km(in_levant, in_europe), 944.0, 1.5);
    }

    /// Invariants: both directions have the same length; no path is shorter than the great circle
    /// (except for rounding); no packet is faster than light in glass, 0.979 ms per 100 km and
    /// back.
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

    /// Each of the cities is in the same country as its nearest hub, or in a neighboring one.
    #[test]
    fn nearest_hub_determines_region() {
        assert_eq!(PathEnd::near(at(48.2, 16.4)).region, Area::Europe);
        assert_eq!(PathEnd::near(at(-37.8, 145.0)).region, Area::Oceania);
        assert_eq!(PathEnd::near(at(-34.6, -58.4)).region, Area::SouthAmerica);
        assert_eq!(PathEnd::near(at(35.7, 139.7)).region, Area::EastAsia);
    }
}
