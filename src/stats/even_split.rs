//! Splits integer counts evenly without dropping the remainder.

/// One portion of a round-robin split.
///
/// Portions sum to the original count and differ by at most 1. The split is also monotonic: if hits
/// ≤ total before splitting, the same holds in every portion.
#[derive(Clone, Copy, Debug)]
pub struct EvenSplit {
    /// This portion's zero-based position in the round-robin order.
    turn: u64,
    portion_count: u64,
}

impl EvenSplit {
    /// Iterates over the portions of a `count`-way split. Round-robin assignment starts at index
    /// `first % count`.
    pub fn all(count: usize, first: u64) -> impl Iterator<Item = EvenSplit> {
        let portion_count = count as u64;
        (0..portion_count).map(move |position| EvenSplit {
            turn: (position + portion_count - first % portion_count) % portion_count,
            portion_count,
        })
    }

    /// Returns how many of `count` items this portion receives.
    pub fn split_count(self, count: u64) -> u64 {
        count / self.portion_count + u64::from(self.turn < count % self.portion_count)
    }

    /// Returns this portion of a 128-bit `amount`, such as a duration in nanoseconds.
    pub fn split_amount(self, amount: u128) -> u128 {
        let portion_count = u128::from(self.portion_count);
        amount / portion_count + u128::from(u128::from(self.turn) < amount % portion_count)
    }

    /// Splits `sum`, the total of `count` values, and returns this portion's share. The split
    /// preserves the mean, up to rounding.
    pub fn split_sum(self, sum: u128, count: u64) -> u128 {
        let Some(mean) = sum.checked_div(u128::from(count)) else {
            return self.split_amount(sum);
        };
        mean * u128::from(self.split_count(count)) + self.split_amount(sum % u128::from(count))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Splitting 11 four ways leaves a remainder of 3, which is handed out starting at index 6 % 4
    /// = 2.
    #[test]
    fn remainder_is_assigned_round_robin() {
        let portions: Vec<u64> = EvenSplit::all(4, 6)
            .map(|portion| portion.split_count(11))
            .collect();
        assert_eq!(portions, [3, 2, 3, 3]);
    }

    #[test]
    fn portions_sum_to_total() {
        for portion_count in 1..9 {
            for count in [0, 1, 7, 60, u64::MAX] {
                let sum = u128::from(count) * 1_000 + u128::from(count / 3);
                let portions = || EvenSplit::all(portion_count, count);

                assert_eq!(
                    portions()
                        .map(|portion| portion.split_count(count))
                        .sum::<u64>(),
                    count
                );
                let sums = portions().map(|portion| portion.split_sum(sum, count));
                assert_eq!(sums.sum::<u128>(), sum);
                assert!(
                    portions().all(|portion| portion.split_count(count) > 0
                        || portion.split_sum(sum, count) == 0)
                );
            }
        }
    }
}
