//! Keys with a home location, such as the data of users. Most operations on such a key come from
//! its home.

use rand::RngExt;

use edgelag_base::{InputError, KeyId, LocationIx, Probability, Rng, Time};

use super::popularity::{Popularity, PopularitySpec};

/// The keys of each location. Locations have keys in proportion to their operations.
#[derive(Clone, Debug)]
pub struct HomeKeys {
    /// Share of the operations at a location that choose among the keys of this location. The
    /// remaining operations choose among all keys.
    home_probability: Probability,
    /// The number of keys of all locations.
    count: u32,
    /// One block of keys for each location, in ascending order of locations and keys.
    blocks: Vec<KeyBlock>,
}

/// The consecutive keys that are at home at one location.
#[derive(Clone, Debug)]
struct KeyBlock {
    location: LocationIx,
    first_key: u32,
    /// How operations are distributed over these keys, numbered from 0.
    popularity: Popularity,
}

/// The share of a key among the operations at each location, 0 to 1.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct KeyFraction {
    /// The share that the key has at every location.
    pub everywhere: f64,
    /// The additional share at the key's home location; `None` if the key has no home.
    pub at_home: Option<HomeFraction>,
}

/// The additional share of a key among the operations at its home location.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct HomeFraction {
    /// Where the key is at home.
    pub location: LocationIx,
    /// The share on top of [`KeyFraction::everywhere`].
    pub fraction: f64,
}

impl KeyFraction {
    /// The whole share of the key among the operations at a location.
    pub fn at(&self, location: LocationIx) -> f64 {
        let home_fraction = match self.at_home {
            Some(home) if home.location == location => home.fraction,
            _ => 0.0,
        };
        self.everywhere + home_fraction
    }
}

impl HomeKeys {
    /// Divides `count` keys among locations with these mean numbers of operations per second. Each
    /// location with operations receives at least one key.
    ///
    /// # Errors
    /// There are fewer keys than locations, or the popularity is invalid.
    pub fn new(
        home_probability: Probability,
        popularity: PopularitySpec,
        count: u32,
        mut rates: Vec<(LocationIx, f64)>,
    ) -> Result<HomeKeys, InputError> {
        // A closed loop without think time has an infinite nominal rate. It has the same number of
        // clients at each location, so give these locations equal weights.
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

            // Take at least one key, and leave one for each of the remaining locations.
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

    /// Whether an operation's key depends on its location.
    pub fn depends_on_location(&self) -> bool {
        self.home_probability > Probability::ZERO
    }

    /// The same homes, for clients who use the keys of all locations alike.
    ///
    /// # Errors
    /// The popularity is invalid for the keys of some location.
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

    /// Draws the key of an operation that begins at this location at `now`.
    pub fn sample(&self, location: LocationIx, now: Time, rng: &mut Rng) -> KeyId {
        let block = if let Some(home) = self.block_at(location)
            && self.home_probability.occurs(rng.random())
        {
            home
        } else {
            // A uniform key selects each block in proportion to its size.
            self.block_containing(KeyId(rng.random_range(0..self.count)))
        };

        let key_in_block = block.popularity.sample(now, rng);
        KeyId(block.first_key + key_in_block.0)
    }

    /// The share of a key among the operations at `now`.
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

    /// The share of a key among the operations of all locations together.
    pub fn mean_fraction(&self, key: KeyId) -> f64 {
        let block = self.block_containing(key);
        let fraction_in_block = block
            .popularity
            .fraction(KeyId(key.0 - block.first_key), Time::ZERO);
        fraction_in_block * f64::from(block.popularity.count()) / f64::from(self.count)
    }

    /// As [`Popularity::bucket_starts`], over the keys of all locations.
    pub fn bucket_starts(&self) -> Vec<u32> {
        let mut starts = Vec::new();
        for block in &self.blocks {
            for key in block.popularity.bucket_starts() {
                starts.push(block.first_key + key);
            }
        }
        starts
    }

    /// Each location that has keys, with their number, in the order of the keys.
    pub fn counts(&self) -> impl Iterator<Item = (LocationIx, u32)> {
        self.blocks
            .iter()
            .map(|block| (block.location, block.popularity.count()))
    }

    /// The keys of a location; `None` if it has no operations.
    fn block_at(&self, location: LocationIx) -> Option<&KeyBlock> {
        let index = self
            .blocks
            .binary_search_by_key(&location, |block| block.location)
            .ok()?;
        Some(&self.blocks[index])
    }

    /// The block that contains a key.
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

    /// Each location that has keys, with the first of them.
    fn first_keys(keys: &HomeKeys) -> Vec<(usize, u32)> {
        keys.blocks
            .iter()
            .map(|block| (block.location.index(), block.first_key))
            .collect()
    }

    /// By hand: of ten keys, a location with 80% of the operations has eight, and each other one
    /// has one. A location without operations has none.
    #[test]
    fn key_counts_are_proportional_to_rates() {
        let keys = home_keys(1.0, 10, &[80.0, 0.0, 10.0, 10.0]).unwrap();
        assert_eq!(first_keys(&keys), [(0, 0), (2, 8), (3, 9)]);

        let one_key_each = home_keys(1.0, 3, &[1.0, 1e6, 1.0]).unwrap();
        assert_eq!(first_keys(&one_key_each), [(0, 0), (1, 1), (2, 2)]);

        assert!(home_keys(1.0, 2, &[1.0, 1.0, 1.0]).is_err());
    }

    /// The shares of all keys at a location add up to 1, and match the sampled ones within five
    /// standard deviations. By hand: the first of two keys at home has 2/3 of 90%, and 2/3 of a
    /// third of the other 10%.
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
