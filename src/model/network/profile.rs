//! Round-trip time as a function of path length.

use schemars::JsonSchema;
use serde::Deserialize;

/// The type of network path.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Profile {
    /// Between data centers of one cloud, on its private network.
    Backbone,
    /// Between hosts on the public internet.
    PublicInternet,
}

/// Round-trip time as a piecewise linear function of the path length. The first part is steeper
/// because short paths have more detours and more routers per kilometer.
struct LatencyModel {
    /// The round-trip time within one city.
    base_ms: f64,
    near_ms_per_100_km: f64,
    far_ms_per_100_km: f64,
}

/// Path length at which the slope changes.
const NEAR_KM: f64 = 1000.0;

/// How far the round-trip times of a [`Profile`] are from measured ones, as shares of these.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct Accuracy {
    /// Half of the pairs of locations have a smaller error.
    pub median_error: f64,
    /// The measurements, as a noun phrase for readers.
    pub source: &'static str,
}

impl Profile {
    /// Backbone: fitted to the public round-trip measurements of two clouds, 2026. Public internet:
    /// the same form, not validated against these measurements. See the guide, page Network.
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

    /// The typical round-trip time in milliseconds for a path of this many kilometers (≥ 0). For
    /// 0 km it is the time between two data centers in one city, not the time inside a data center.
    pub(crate) fn round_trip_ms(self, path_km: f64) -> f64 {
        let model = self.latency_model();
        let near_km = path_km.min(NEAR_KM);
        let far_km = path_km - near_km;

        let near_ms = model.near_ms_per_100_km * near_km / 100.0;
        let far_ms = model.far_ms_per_100_km * far_km / 100.0;
        model.base_ms + near_ms + far_ms
    }

    /// The error of `Profile::round_trip_ms` for real pairs of locations; `None` if the profile
    /// was never compared with measurements. Confidence intervals do not include this error.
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

    /// Backbone 0.75 + 10 · 2.05 + 20 · 1.33 and public internet 4.9 + 5 · 2.85, by hand.
    #[test]
    fn slope_changes_at_1000_km() {
        assert!((Profile::Backbone.round_trip_ms(3_000.0) - 47.85).abs() < 1e-9);
        assert!((Profile::PublicInternet.round_trip_ms(500.0) - 19.15).abs() < 1e-9);
    }

    /// Light in glass fibre with a refractive index of 1.468 takes 0.979 ms for 100 km and back.
    #[test]
    fn round_trips_respect_speed_of_light() {
        for profile in [Profile::Backbone, Profile::PublicInternet] {
            for path_km in [0.0, 10.0, 999.0, 3_000.0, 10_000.0, 30_000.0] {
                assert!(profile.round_trip_ms(path_km) > 0.979 * path_km / 100.0);
            }
        }
    }
}
