//! The greatest of the counts in equal slices of time. In a weighted sample, a slice rests on far
//! fewer operations than it counts, so the plain maximum would mostly be luck.

/// Luck hardly ever lifts one of some hundred slices by this many standard errors.
const STANDARD_ERRORS: f64 = 5.0;

/// The peak of each trial, from the counts of its slices; `None` without slices. `weight` is that
/// of a typical operation.
///
/// In a sample, a trial is read at the slice that is busiest in all other trials, so its own luck
/// has no part in the choice. Only a peak beyond doubt, as after a random fault, is its own.
pub(crate) fn peaks(trials: &[Vec<u64>], weight: f64) -> Option<Vec<u64>> {
    let mut sums = vec![0; trials.first()?.len()];
    for slices in trials {
        for (sum, &count) in sums.iter_mut().zip(slices) {
            *sum += u128::from(count);
        }
    }

    let mut peaks = Vec::new();
    for slices in trials {
        let own = *slices.iter().max()?;
        let pairs = slices.iter().zip(&sums);
        let (&usual, _) = pairs.max_by_key(|&(&count, sum)| sum - u128::from(count))?;
        let has_others = trials.len() > 1;
        peaks.push(if has_others {
            unless_luck(own, usual, weight)
        } else {
            own
        });
    }
    Some(peaks)
}

/// A count that was picked because it is the `greatest`, or the `usual` one if the luck of a sample
/// explains their difference.
pub(crate) fn unless_luck(greatest: u64, usual: u64, weight: f64) -> u64 {
    // A sum of Poisson counts with weights has its mean times the typical weight as its variance.
    let standard_error = (greatest as f64 * weight).sqrt();
    let is_luck = weight > 1.0 && greatest as f64 - STANDARD_ERRORS * standard_error < usual as f64;
    if is_luck { usual } else { greatest }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// With a weight of 100, a count of 10,000 has a standard error of 1,000.
    #[test]
    fn the_luck_of_a_sample_is_no_peak() {
        let lucky = [vec![12_000, 10_000], vec![10_000, 12_000]];
        assert_eq!(peaks(&lucky, 100.0).unwrap(), [10_000, 10_000]);
        assert_eq!(peaks(&lucky, 1.0).unwrap(), [12_000, 12_000]);
    }

    #[test]
    fn a_peak_counts_if_all_trials_share_it_or_if_it_is_beyond_doubt() {
        let shared = [vec![12_000, 10_000], vec![11_000, 10_000]];
        assert_eq!(peaks(&shared, 100.0).unwrap(), [12_000, 11_000]);

        let after_random_faults = [vec![30_000, 10_000], vec![10_000, 30_000]];
        assert_eq!(
            peaks(&after_random_faults, 100.0).unwrap(),
            [30_000, 30_000]
        );
    }
}
