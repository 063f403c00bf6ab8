//! Round-trip time as a function of path length.

use schemars::JsonSchema;
use serde::Deserialize;

use crate::base::math::{exp, ln};

/// The type of network path.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Profile {
    /// Between data centres of one cloud, on its private network.
    Backbone,
    /// Between hosts on the public internet.
    PublicInternet,
}

/// Round-trip time as a piecewise linear function of the path length. The first part is steeper
/// because short paths have more detours and more routers per kilometre.
struct LatencyModel {
    /// The round-trip time within one city.
    base_ms: f64,
    near_ms_per_100_km: f64,
    far_ms_per_100_km: f64,
    /// The scale of the Laplace distribution in [`Profile::detour_factor`].
    detour_scale: f64,
}

/// Path length at which the slope changes.
const NEAR_KM: f64 = 1000.0;

/// The round-trip time of light in glass fibre with a refractive index of 1.468.
const LIGHT_MS_PER_100_KM: f64 = 0.979;

impl Profile {
    /// Backbone: fitted to the public round-trip measurements of two clouds, 2026. Public internet:
    /// the same form, not validated against these measurements. See the guide, page Network.
    const fn latency_model(self) -> LatencyModel {
        match self {
            Self::Backbone => LatencyModel {
                base_ms: 0.75,
                near_ms_per_100_km: 2.05,
                far_ms_per_100_km: 1.33,
                detour_scale: 0.10,
            },
            Self::PublicInternet => LatencyModel {
                base_ms: 4.9,
                near_ms_per_100_km: 2.85,
                far_ms_per_100_km: 1.41,
                detour_scale: 0.145,
            },
        }
    }

    /// The typical round-trip time in milliseconds for a path of this many kilometres (≥ 0). For
    /// 0 km it is the time between two data centres in one city, not the time inside a data centre.
    pub fn round_trip_ms(self, path_km: f64) -> f64 {
        let model = self.latency_model();
        let near_km = path_km.min(NEAR_KM);
        let far_km = path_km - near_km;

        let near_ms = model.near_ms_per_100_km * near_km / 100.0;
        let far_ms = model.far_ms_per_100_km * far_km / 100.0;
        model.base_ms + near_ms + far_ms
    }

    /// The inverse of [`Profile::round_trip_ms`]. Returns 0 km if the time is shorter than a round
    /// trip within one city.
    fn path_km(self, round_trip_ms: f64) -> f64 {
        let model = self.latency_model();
        let travel_ms = (round_trip_ms - model.base_ms).max(0.0);
        let max_near_ms = model.near_ms_per_100_km * NEAR_KM / 100.0;
        let far_ms = (travel_ms - max_near_ms).max(0.0);
        let near_ms = travel_ms - far_ms;

        let near_km = near_ms / model.near_ms_per_100_km * 100.0;
        let far_km = far_ms / model.far_ms_per_100_km * 100.0;
        near_km + far_km
    }

    /// Samples the ratio between the round-trip time of one pair of locations and the typical time.
    ///
    /// The logarithm of the ratio has a Laplace distribution, truncated where packets would be
    /// faster than light in glass. `uniform` is a random number between 0 and 1, exclusive.
    pub fn detour_factor(self, typical_ms: f64, uniform: f64) -> f64 {
        let scale = self.latency_model().detour_scale;

        // The smallest possible ratio is below 1, so the truncation falls into the left half of the
        // distribution.
        let light_ms = LIGHT_MS_PER_100_KM * self.path_km(typical_ms) / 100.0;
        let min_ratio = light_ms / typical_ms;
        let truncated_share = 0.5 * exp(ln(min_ratio) / scale);

        // Inverse transform sampling, restricted to the part of the distribution that remains.
        let upper_tail = uniform * (1.0 - truncated_share);
        let standard_laplace = if upper_tail < 0.5 {
            -ln(2.0 * upper_tail)
        } else {
            ln(2.0 * (1.0 - upper_tail))
        };
        exp(scale * standard_laplace)
    }
}

#[cfg(test)]
mod tests {
    use rand::RngExt;
    use rand::distr::Open01;

    use super::*;
    use crate::base::RngStream;

    /// Backbone 0.75 + 10 · 2.05 + 20 · 1.33 and public internet 4.9 + 5 · 2.85, by hand.
    #[test]
    fn the_slope_changes_at_a_thousand_kilometres() {
        assert!((Profile::Backbone.round_trip_ms(3_000.0) - 47.85).abs() < 1e-9);
        assert!((Profile::PublicInternet.round_trip_ms(500.0) - 19.15).abs() < 1e-9);
    }

    /// Measured for 361 pairs (guide, page Network): 50 % are within 6.9 % of the typical
    /// round-trip time and 90 % within 22 %; here as logarithms, for a path long enough to vary and
    /// short enough to be truncated rarely. The distribution of the public internet is 0.29/0.20
    /// times as wide.
    #[test]
    fn detours_have_the_measured_quantiles() {
        for (profile, widening) in [(Profile::Backbone, 1.0), (Profile::PublicInternet, 1.45)] {
            let mut rng = RngStream::of_trial(6, 0).rng();
            let typical = profile.round_trip_ms(1_000.0);
            let mut logs: Vec<f64> = (0..100_000)
                .map(|_| {
                    profile
                        .detour_factor(typical, rng.sample(Open01))
                        .ln()
                        .abs()
                })
                .collect();
            logs.sort_by(f64::total_cmp);

            let median = logs[50_000];
            let p90 = logs[90_000];
            assert!((median / widening - 0.069).abs() < 0.002, "{median}");
            assert!((p90 / widening - 0.225).abs() < 0.01, "{p90}");
        }
    }

    /// Invariant: no packet is faster than light in glass along its path, which takes 97.9 ms for
    /// 10,000 km and back.
    #[test]
    fn no_detour_is_faster_than_light() {
        for profile in [Profile::Backbone, Profile::PublicInternet] {
            let mut rng = RngStream::of_trial(7, 0).rng();

            for path_km in [0.0, 10.0, 999.0, 3_000.0, 10_000.0, 30_000.0] {
                let typical = profile.round_trip_ms(path_km);
                let fastest = (0..20_000)
                    .map(|_| typical * profile.detour_factor(typical, rng.sample(Open01)))
                    .fold(f64::MAX, f64::min);

                let light_ms = 0.979 * path_km / 100.0;
                assert!(
                    fastest > 0.0 && fastest >= light_ms * (1.0 - 1e-9),
                    "{path_km} km in {fastest} ms"
                );
            }
        }
    }
}
