//! Models geographic locality. Each key, such as a user's profile, has a home location, and clients
//! can favor the keys homed at their own location.

use rand::RngExt;

use edgelag_base::{InputError, KeyId, LocationIx, Probability, Rng, Time};

use super::popularity::{Popularity, PopularitySpec};

/// A keyspace partitioned by home location. Each location's key count is roughly proportional to
/// its operation rate.
#[derive(Clone, Debug)]
pub struct HomeKeys {
    /// Probability that an operation picks from its location's home keys instead of the whole
    /// keyspace.
    home_probability: Probability,
    /// Total key count across all locations.
    count: u32,
    /// One block per location, sorted by both location and first key.
    blocks: Vec<KeyBlock>,
}

/// A contiguous key range with a single home location.
#[derive(Clone, Debug)]
struct KeyBlock {
    location: LocationIx,
    first_key: u32,
    /// Key popularity within the block, indexed by offset from `first_key`.
    popularity: Popularity,
}

/// The fraction of each location's operations that access a given key, from 0 to 1.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct KeyFraction {
    /// The key's baseline share of traffic at every location.
    pub everywhere: f64,
    /// The key's extra share of operations at its home location, if it has one.
    pub at_home: Option<HomeFraction>,
}

/// The extra traffic that a key gets from its home location.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct HomeFraction {
    /// The key's home location.
    pub location: LocationIx,
    /// The fraction added to [`KeyFraction::everywhere`] at this location.
    pub fraction: f64,
}

impl KeyFraction {
    /// Returns the total fraction of operations at `location` that access the key.
    pub fn at(&self, location: LocationIx) -> f64 {
        let home_fraction = match self.at_home {
            Some(home) if home.location == location => home.fraction,
            _ => 0.0,
        };
        self.everywhere + home_fraction
    }
}

impl HomeKeys {
    /// Partitions `count` keys among locations in proportion to `rates` (mean operations per
    /// second). Every location with a positive rate gets at least one key.
    ///
    /// # Errors
    /// Fails if there are fewer keys than locations with a positive rate, or if `popularity` is
    /// invalid.
    pub fn new(
        home_probability: Probability,
        popularity: PopularitySpec,
        count: u32,
        mut rates: Vec<(LocationIx, f64)>,
    ) -> Result<HomeKeys, InputError> {
        // A closed loop with zero think time has an infinite nominal rate. Its locations all have
        // the same client count, so weight them equally.
        for (_, rate) in &mut rates {
            if rate.is_infinite() {
                *rate = 1.0;
            }
        }
        rates.retain(|&(_, rate)| rate > 0.0);
        rates.sort_by_key(|&(location, _)| location);

        if rates.len() > count as usize {
            return Err(InputError::new(format!(
                "{} locations cannot each have their own keys: the key count is {count}",
                rates.len()
            )));
        }

        let total_rate: f64 = rates.iter().map(|(_, rate)| rate).sum();
        let mut blocks = Vec::with_capacity(rates.len());
        let mut cumulative_rate = 0.0;
        let mut first_key = 0;
        for (index, &(location, rate)) in rates.iter().enumerate() {
            cumulative_rate += rate;
            let proportional_end = (cumulative_rate / total_rate * f64::from(count)).round() as u32;

            // Take at least one key, but reserve one for each remaining location.
            let remaining_locations = (rates.len() - index - 1) as u32;
            let end = proportional_end.clamp(first_key + 1, count - remaining_locations);

            blocks.push(KeyBlock {
                location,
                first_key,
                popularity: popularity.for_key_count(end - first_key)?,
            });
            first_key = end;
        }

        Ok(HomeKeys {
            home_probability,
            count,
            blocks,
        })
    }

    /// Returns `true` if the key distribution varies by client location.
    pub fn depends_on_location(&self) -> bool {
        self.home_probability > Probability::ZERO
    }

    /// Returns the same partitioning with a new `popularity`, for clients that have no preference
    /// for local keys.
    ///
    /// # Errors
    /// Fails if `popularity` is invalid for any location's key range.
    pub fn for_visitors(&self, popularity: PopularitySpec) -> Result<HomeKeys, InputError> {
        let mut keys = HomeKeys {
            home_probability: Probability::ZERO,
            ..self.clone()
        };
        for block in &mut keys.blocks {
            block.popularity = popularity.for_key_count(block.popularity.count())?;
        }
        Ok(keys)
    }

    /// Samples the key for an operation that starts at `location` at time `now`.
    pub fn sample(&self, location: LocationIx, now: Time, rng: &mut Rng) -> KeyId {
        let block = if let Some(home) = self.block_at(location)
            && self.home_probability.occurs(rng.random())
        {
            home
        } else {
            // Pick the block that contains a uniformly random key, so that blocks are weighted by
            // size.
            self.block_containing(KeyId(rng.random_range(0..self.count)))
        };

        let key_in_block = block.popularity.sample(now, rng);
        KeyId(block.first_key + key_in_block.0)
    }

    /// Returns the per-location fraction of operations that access `key` at time `now`.
    pub fn fraction(&self, key: KeyId, now: Time) -> KeyFraction {
        let block = self.block_containing(key);
        let fraction_in_block = block
            .popularity
            .fraction(KeyId(key.0 - block.first_key), now);
        let block_fraction = f64::from(block.popularity.count()) / f64::from(self.count);
        let home_probability = self.home_probability.as_f64();

        KeyFraction {
            everywhere: (1.0 - home_probability) * block_fraction * fraction_in_block,
            at_home: Some(HomeFraction {
                location: block.location,
                fraction: home_probability * fraction_in_block,
            }),
        }
    }

    /// Returns the fraction of operations that access `key` at time zero, averaged over all
    /// locations.
    pub fn mean_fraction(&self, key: KeyId) -> f64 {
        let block = self.block_containing(key);
        let fraction_in_block = block
            .popularity
            .fraction(KeyId(key.0 - block.first_key), Time::ZERO);
        fraction_in_block * f64::from(block.popularity.count()) / f64::from(self.count)
    }

    /// Returns the [`Popularity::bucket_starts`] for every location's key range, as global key IDs.
    pub fn bucket_starts(&self) -> Vec<u32> {
        let mut starts = Vec::new();
        for block in &self.blocks {
            for key in block.popularity.bucket_starts() {
                starts.push(block.first_key + key);
            }
        }
        starts
    }

    /// Returns each home location and its key count, in key order.
    pub fn counts(&self) -> impl Iterator<Item = (LocationIx, u32)> {
        self.blocks
            .iter()
            .map(|block| (block.location, block.popularity.count()))
    }

    /// Returns the key block homed at `location`, or `None` if the location has no traffic.
    fn block_at(&self, location: LocationIx) -> Option<&KeyBlock> {
        let index = self
            .blocks
            .binary_search_by_key(&location, |block| block.location)
            .ok()?;
        Some(&self.blocks[index])
    }

    fn block_containing(&self, key: KeyId) -> &KeyBlock {
        let next_block = self
            .blocks
            .partition_point(|block| block.first_key <= key.0);
        &self.blocks[next_block - 1]
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use edgelag_base::RngStream;

    fn home_keys(at_home: f64, count: u32, rates: &[f64]) -> Result<HomeKeys, InputError> {
        let locations = (0..).map(LocationIx::from_position);
        let rates = locations.zip(rates.iter().copied()).collect();
        let at_home = Probability::new(at_home).unwrap();
        HomeKeys::new(at_home, PopularitySpec::Zipf(1.0), count, rates)
    }

    /// Returns the location index and first key for each block.
    fn first_keys(keys: &HomeKeys) -> Vec<(usize, u32)> {
        keys.blocks
            .iter()
            .map(|block| (block.location.index(), block.first_key))
            .collect()
    }

    /// With ten keys, the location with 80% of the traffic gets eight, the two with 10% get one
    /// each, and the idle location gets none.
    #[test]
    fn key_counts_are_proportional_to_rates() {
        let keys = home_keys(1.0, 10, &[80.0, 0.0, 10.0, 10.0]).unwrap();
        assert_eq!(first_keys(&keys), [(0, 0), (2, 8), (3, 9)]);

        let one_key_each = home_keys(1.0, 3, &[1.0, 1e6, 1.0]).unwrap();
        assert_eq!(first_keys(&one_key_each), [(0, 0), (1, 1), (2, 2)]);

        assert!(home_keys(1.0, 2, &[1.0, 1.0, 1.0]).is_err());
    }

    /// Each location's per-key fractions must sum to 1 and match the sampled frequencies within
    /// five standard deviations. A home block gets 90% of local traffic plus a third of the other
    /// 10%, and the first of its two keys gets 2/3 of the block's traffic.
    #[test]
    fn fractions_match_samples() {
        const DRAWS: u32 = 200_000;
        let keys = home_keys(0.9, 6, &[1.0, 1.0, 1.0]).unwrap();
        let mut rng = RngStream::for_trial(4, 0).rng();

        for location in (0..3).map(LocationIx::from_position) {
            let fractions: Vec<f64> = (0..6)
                .map(|key| keys.fraction(KeyId(key), Time::ZERO).at(location))
                .collect();
            let total: f64 = fractions.iter().sum();
            assert!((total - 1.0).abs() < 1e-12, "{fractions:?}");

            let first_at_home = fractions[2 * location.index()];
            let expected_at_home = 2.0 / 3.0 * (0.9 + 0.1 / 3.0);
            assert!(
                (first_at_home - expected_at_home).abs() < 1e-12,
                "{first_at_home}"
            );

            let mut counts = vec![0u32; 6];
            for _ in 0..DRAWS {
                counts[keys.sample(location, Time::ZERO, &mut rng)] += 1;
            }
            for (count, fraction) in counts.into_iter().zip(fractions) {
                let expected = f64::from(DRAWS) * fraction;
                let std_dev = (expected * (1.0 - fraction)).sqrt();
                assert!(
                    (f64::from(count) - expected).abs() < 5.0 * std_dev,
                    "{count} for {fraction}"
                );
            }
        }
    }
}
