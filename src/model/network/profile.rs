//! Estimates round-trip times from geographic distance.

use schemars::JsonSchema;
use serde::Deserialize;

/// The kind of network that connects the locations.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Profile {
    /// A cloud provider's private network between its data centers.
    Backbone,
    /// Host-to-host paths over the public internet.
    PublicInternet,
}

/// A piecewise linear model of round-trip time versus path length. The near segment is steeper
/// because short paths are less direct and cross more routers per kilometer.
struct LatencyModel {
    /// The intercept: the round-trip time within a city.
    base_ms: f64,
    near_ms_per_100_km: f64,
    far_ms_per_100_km: f64,
}

/// The distance at which the latency slope switches from the near rate to the far rate.
const NEAR_KM: f64 = 1000.0;

/// A [`Profile`]'s prediction error against measured round-trip times.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Accuracy {
    /// The median error across location pairs, as a fraction of the measured value.
    pub median_error: f64,
    /// A user-facing noun phrase that describes the data set.
    pub source: &'static str,
}

impl Profile {
    /// Returns this profile's coefficients.
    ///
    /// The backbone model is fitted to public 2026 round-trip measurements from two cloud
    /// providers. The public internet model has the same form but wasn't validated against that
    /// data. See the guide's Network page.
    const fn latency_model(self) -> LatencyModel {
        match self {
            Self::Backbone => LatencyModel {
                base_ms: 0.75,
                near_ms_per_100_km: 2.05,
                far_ms_per_100_km: 1.33,
            },
            Self::PublicInternet => LatencyModel {
                base_ms: 4.9,
                near_ms_per_100_km: 2.85,
                far_ms_per_100_km: 1.41,
            },
        }
    }

    /// Estimates the typical round-trip time for a path of `path_km` (≥ 0) kilometers. Zero means
    /// two data centers in the same city, not two hosts in the same data center.
    pub(crate) fn round_trip_ms(self, path_km: f64) -> f64 {
        let model = self.latency_model();
        let near_km = path_km.min(NEAR_KM);
        let far_km = path_km - near_km;

        let near_ms = model.near_ms_per_100_km * near_km / 100.0;
        let far_ms = model.far_ms_per_100_km * far_km / 100.0;
        model.base_ms + near_ms + far_ms
    }

    /// Returns this profile's error against real-world round-trip times, or `None` if it hasn't
    /// been validated. Confidence intervals don't account for this model error.
    pub const fn accuracy(self) -> Option<Accuracy> {
        match self {
            Self::Backbone => Some(Accuracy {
                median_error: 0.069,

                source: "public measurements between 361 pairs of cloud regions, 2026",
            }),
            Self::PublicInternet => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks one path on each side of the breakpoint. A 3,000 km backbone path has an RTT of
    /// 0.75 + 10 · 2.05 + 20 · 1.33 ms, and a 500 km public internet path has an RTT of 4.9 + 5 ·
    /// 2.85 ms.
    #[test]
    fn slope_changes_at_1000_km() {
        assert!((Profile::Backbone.round_trip_ms(3_000.0) - 47.85).abs() < 1e-9);
        assert!((Profile::PublicInternet.round_trip_ms(500.0) - 19.15).abs() < 1e-9);
    }

    /// In optical fiber (refractive index 1.468), light needs 0.979 ms for a round trip over a 100
    /// km path.
    #[test]
    fn round_trips_respect_speed_of_light() {
        for profile in [Profile::Backbone, Profile::PublicInternet] {
            for path_km in [0.0, 10.0, 999.0, 3_000.0, 10_000.0, 30_000.0] {
                assert!(profile.round_trip_ms(path_km) > 0.979 * path_km / 100.0);
            }
        }
    }
}
