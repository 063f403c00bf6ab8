//! Mean network delays for analytical estimates.

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, LocationIx};

use super::links::Network;
use super::spec::Leg;

/// A view of a network that reports the mean delay for any leg and location pair.
#[derive(Clone, Debug)]
pub struct MeanDelays<'a> {
    network: &'a Network,
    jitter_seconds: f64,
    /// Mean delays, parallel to [`Network::rule_delays`].
    rule_seconds: Vec<f64>,
}

impl<'a> MeanDelays<'a> {
    /// Precomputes each delay distribution's mean. Caps random delays at `max`, since a
    /// heavy-tailed distribution may not have a finite mean.
    pub fn new(network: &'a Network, max: Duration) -> MeanDelays<'a> {
        let mean_seconds = |delay: &Dist<Duration>| delay.clamped_mean(max) / 1e9;

        MeanDelays {
            network,
            jitter_seconds: network.jitter().map_or(0.0, mean_seconds),
            rule_seconds: network.rule_delays().iter().map(mean_seconds).collect(),
        }
    }

    /// Returns the mean round-trip time over the request and response `legs`, in seconds.
    pub fn round_trip(&self, legs: [Leg; 2], initiator: LocationIx, responder: LocationIx) -> f64 {
        let [request, response] = legs;
        self.one_way(request, initiator, responder) + self.one_way(response, initiator, responder)
    }

    /// Returns the mean one-way delay for `leg`, in seconds.
    pub fn one_way(&self, leg: Leg, initiator: LocationIx, responder: LocationIx) -> f64 {
        if let Some(index) = self.network.rule_delay_index(leg, initiator, responder) {
            return self.rule_seconds[index];
        }

        let base = self.network.leg_base_delay(leg, initiator, responder);
        base.as_secs_f64() + self.jitter_seconds
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::network::{LegsSpec, LinkRule};
    use edgelag_base::dist::DistSpec;

    const A: LocationIx = LocationIx(0);
    const B: LocationIx = LocationIx(1);

    fn millis(millis: u64) -> Duration {
        Duration::from_millis(millis)
    }

    fn assert_close(actual: f64, expected: f64) {
        assert!(
            (actual / expected - 1.0).abs() < 0.05,
            "{actual} for {expected}"
        );
    }

    /// A default leg averages 40 ms + 10 ms of jitter, for a 100 ms round trip. Overriding one leg
    /// with 5 ms gives 55 ms.
    #[test]
    fn means_include_jitter_and_leg_overrides() {
        let legs = LegsSpec {
            read_request: Some(Dist::constant(millis(5))),
            ..LegsSpec::default()
        };
        let rule = LinkRule {
            from: None,
            to: None,
            legs: legs.into_legs(),
        };
        let jitter = Dist::new(DistSpec::Exponential { mean: millis(10) }).unwrap();
        let network = Network::new(2, |_, _| millis(80), Some(jitter), vec![rule]);

        let means = MeanDelays::new(&network, millis(60_000));
        assert_close(means.round_trip([Leg::Request, Leg::Response], A, B), 0.1);
        assert_close(
            means.round_trip([Leg::ReadRequest, Leg::ReadResponse], A, B),
            0.055,
        );

        let clamped = MeanDelays::new(&network, millis(1));
        assert!(clamped.round_trip([Leg::Request, Leg::Response], A, B) < 0.083);
    }
}
