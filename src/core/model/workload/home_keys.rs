//! Keys that belong to users, each at home at one location: they are used mostly from there.

use rand::RngExt;

use super::popularity::{Popularity, PopularitySpec};
use crate::base::{KeyId, LocationIx, Probability, Rng, Time};

/// The keys of each location. Locations have keys in proportion to their operations.
#[derive(Clone, Debug)]
pub struct HomeKeys {
    /// Share of the operations at a location that use its own keys. The others use any key.
    at_home: Probability,
    /// The number of keys of all locations.
    count: u32,
    /// One block of keys for each location, in ascending order of locations and keys.
    blocks: Vec<Block>,
}

/// The keys of one location.
#[derive(Clone, Debug)]
struct Block {
    location: LocationIx,
    first: u32,
    /// How operations on these keys are distributed over them.
    popularity: Popularity,
}

/// The share of a key among the operations at each location.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct KeyShare {
    /// Its share of the operations everywhere.
    pub everywhere: f64,
    /// The location that it belongs to, if any, and its additional share there.
    pub at_home: Option<(LocationIx, f64)>,
}

impl KeyShare {
    /// The share at a location.
    pub fn at(&self, location: LocationIx) -> f64 {
        let additional = self
            .at_home
            .filter(|(home, _)| *home == location)
            .map_or(0.0, |(_, share)| share);
        self.everywhere + additional
    }
}

impl HomeKeys {
    /// Divides `count` keys among locations with these mean numbers of operations per second.
    ///
    /// # Errors
    /// Fewer keys than locations, or an invalid popularity.
    pub fn new(
        at_home: Probability,
        popularity: PopularitySpec,
        count: u32,
        mut rates: Vec<(LocationIx, f64)>,
    ) -> Result<HomeKeys, String> {
        // Clients in a closed loop without think time have no known rate. They are equally many at
        // each location.
        rates
            .iter_mut()
            .filter(|(_, rate)| rate.is_infinite())
            .for_each(|(_, rate)| *rate = 1.0);
        rates.retain(|(_, rate)| *rate > 0.0);
        rates.sort_by_key(|(location, _)| location.index());
        if rates.len() > count as usize {
            return Err(format!(
                "{} locations cannot have keys of their own: there are {count}",
                rates.len()
            ));
        }
        let total: f64 = rates.iter().map(|(_, rate)| rate).sum();
        let (mut blocks, mut sum, mut first) = (Vec::with_capacity(rates.len()), 0.0, 0);
        for (at, &(location, rate)) in rates.iter().enumerate() {
            sum += rate;
            let locations_after = (rates.len() - at - 1) as u32;
            let end = (sum / total * f64::from(count)).round() as u32;
            let end = end.clamp(first + 1, count - locations_after);
            blocks.push(Block {
                location,
                first,
                popularity: popularity.over(end - first)?,
            });
            first = end;
        }
        Ok(HomeKeys {
            at_home,
            count,
            blocks,
        })
    }

    /// Draws the key of an operation that begins at `now`.
    pub fn sample(&self, location: LocationIx, now: Time, rng: &mut Rng) -> KeyId {
        let own = self
            .blocks
            .binary_search_by_key(&location.index(), |block| block.location.index());
        let block = match own {
            Ok(own) if self.at_home.occurs(rng.random()) => &self.blocks[own],
            _ => self.block_of(rng.random_range(0..self.count)),
        };
        KeyId(block.first + block.popularity.sample(now, rng).0)
    }

    /// The share of a key among the operations at `now`.
    pub fn share(&self, key: KeyId, now: Time) -> KeyShare {
        let Block {
            location,
            first,
            popularity,
        } = self.block_of(key.0);
        let share = popularity.share(KeyId(key.0 - first), now);
        let of_all_keys = f64::from(popularity.count()) / f64::from(self.count);
        let at_home = self.at_home.as_f64();
        KeyShare {
            everywhere: (1.0 - at_home) * of_all_keys * share,
            at_home: Some((*location, at_home * share)),
        }
    }

    fn block_of(&self, key: u32) -> &Block {
        &self.blocks[self.blocks.partition_point(|block| block.first <= key) - 1]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::RngStream;

    fn home_keys(at_home: f64, count: u32, rates: &[f64]) -> Result<HomeKeys, String> {
        let rates = rates
            .iter()
            .enumerate()
            .map(|(at, &rate)| (LocationIx::from_position(at), rate))
            .collect();
        let at_home = Probability::new(at_home).unwrap();
        HomeKeys::new(at_home, PopularitySpec::Zipf(1.0), count, rates)
    }

    /// By hand: of ten keys, a location with 80 % of the operations has eight, and each other one
    /// has one. A location without operations has none.
    #[test]
    fn locations_have_keys_in_proportion_to_their_operations() {
        let keys = home_keys(1.0, 10, &[80.0, 0.0, 10.0, 10.0]).unwrap();
        let blocks: Vec<(usize, u32)> = keys
            .blocks
            .iter()
            .map(|block| (block.location.index(), block.first))
            .collect();
        assert_eq!(blocks, [(0, 0), (2, 8), (3, 9)]);
        let tiny = home_keys(1.0, 3, &[1.0, 1e6, 1.0]).unwrap();
        assert_eq!(
            tiny.blocks
                .iter()
                .map(|block| block.first)
                .collect::<Vec<_>>(),
            [0, 1, 2]
        );
        assert!(home_keys(1.0, 2, &[1.0, 1.0, 1.0]).is_err());
    }

    /// The shares of all keys at a location add up to 1, and match the sampled ones within five
    /// standard deviations. By hand: the first of two keys at home has 2/3 of 90 %, and 2/3 of a
    /// third of the other 10 %.
    #[test]
    fn shares_match_the_sampled_keys() {
        const N: u32 = 200_000;
        let keys = home_keys(0.9, 6, &[1.0, 1.0, 1.0]).unwrap();
        let mut rng = RngStream::of_trial(4, 0).rng();
        for location in (0..3).map(LocationIx::from_position) {
            let mut counts = [0u32; 6];
            (0..N).for_each(|_| counts[keys.sample(location, Time::ZERO, &mut rng).index()] += 1);
            let shares =
                [0, 1, 2, 3, 4, 5].map(|key| keys.share(KeyId(key), Time::ZERO).at(location));
            assert!(
                (shares.iter().sum::<f64>() - 1.0).abs() < 1e-12,
                "{shares:?}"
            );
            let first = shares[2 * location.index()];
            assert!(
                (first - 2.0 / 3.0 * (0.9 + 0.1 / 3.0)).abs() < 1e-12,
                "{first}"
            );
            for (count, share) in counts.into_iter().zip(shares) {
                let sd = (f64::from(N) * share * (1.0 - share)).sqrt();
                assert!(
                    (f64::from(count) - f64::from(N) * share).abs() < 5.0 * sd,
                    "{count} for {share}"
                );
            }
        }
    }
}
