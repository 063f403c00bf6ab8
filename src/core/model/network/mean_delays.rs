//! Mean network delays, for estimates.

use super::links::Network;
use super::spec::Leg;
use crate::base::{LocationIx, Span};
use crate::dist::Dist;

/// The mean delay of each leg between any two locations.
#[derive(Clone, Debug)]
pub struct MeanDelays<'a> {
    network: &'a Network,
    /// Mean jitter, and the means of legs with their own delay, in seconds.
    jitter: f64,
    legs: Vec<f64>,
}

impl<'a> MeanDelays<'a> {
    /// Computes the means for a network without detours; delays are clamped to `max`.
    pub fn new(network: &'a Network, max: Span) -> MeanDelays<'a> {
        let mean = |dist: &Dist<Span>| dist.clamped_mean(max) / 1e9;
        let jitter = network.jitter().map_or(0.0, mean);
        MeanDelays {
            network,
            jitter,
            legs: network.legs().iter().map(mean).collect(),
        }
    }

    /// Mean travel time of a request and its response, in seconds.
    pub fn round_trip(&self, legs: [Leg; 2], from: LocationIx, to: LocationIx) -> f64 {
        legs.into_iter()
            .map(|leg| self.one_way(leg, from, to))
            .sum()
    }

    /// Mean travel time of a message between the initiator and the responder, in seconds.
    pub fn one_way(&self, leg: Leg, initiator: LocationIx, responder: LocationIx) -> f64 {
        match self.network.own_leg(leg, initiator, responder) {
            Some(index) => self.legs[index],
            None => {
                self.network
                    .base_of(leg, initiator, responder)
                    .as_secs_f64()
                    + self.jitter
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::dist::DistSpec;
    use crate::model::network::Route;

    /// By hand: 40 ms in each direction and 10 ms of jitter; a leg with its own delay takes 5 ms.
    #[test]
    fn means_include_jitter_and_the_delays_of_legs() {
        let millis = |ms: u64| Span::from_nanos(ms * 1_000_000);
        let constant = |ms| Some(Dist::constant(millis(ms)));
        let route = Route {
            from: None,
            to: None,
            legs: [None, None, constant(5), None, None, None],
        };
        let jitter = Dist::new(DistSpec::Exponential { mean: millis(10) }).unwrap();
        let names = vec!["a".to_owned(), "b".to_owned()];
        let network = Network::new(names, |_, _| millis(80), Some(jitter), None, vec![route]);
        let means = MeanDelays::new(&network, millis(60_000));
        let [a, b] = [0, 1].map(LocationIx::from_position);
        let assert_close = |legs, expected: f64| {
            let actual = means.round_trip(legs, a, b);
            assert!(
                (actual / expected - 1.0).abs() < 0.05,
                "{actual} for {expected}"
            );
        };
        assert_close([Leg::Request, Leg::Response], 0.1);
        assert_close([Leg::ReadRequest, Leg::ReadResponse], 0.055);
        assert!(
            MeanDelays::new(&network, millis(1)).round_trip([Leg::Request, Leg::Response], a, b)
                < 0.083
        );
    }
}
