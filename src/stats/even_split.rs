//! Divides counts into equal portions, without losing any of them.

/// One of several portions into which counted things are dealt like cards, in turn.
///
/// The portions of a count add up to it, and differ by at most 1. A greater count never has a
/// smaller portion, so a part stays within its whole.
#[derive(Clone, Copy, Debug)]
pub struct EvenSplit {
    /// How many portions get a thing before this one does.
    turn: u64,
    /// The number of portions.
    portion_count: u64,
}

impl EvenSplit {
    /// All of `count` portions. The one at the position `first`, modulo `count`, is dealt to first.
    pub fn all(count: usize, first: u64) -> impl Iterator<Item = EvenSplit> {
        let portion_count = count as u64;
        (0..portion_count).map(move |position| EvenSplit {
            turn: (position + portion_count - first % portion_count) % portion_count,
            portion_count,
        })
    }

    /// This portion of a count.
    pub fn split_count(self, count: u64) -> u64 {
        count / self.portion_count + u64::from(self.turn < count % self.portion_count)
    }

    /// This portion of an amount, such as a time in nanoseconds.
    pub fn split_amount(self, amount: u128) -> u128 {
        let portion_count = u128::from(self.portion_count);
        amount / portion_count + u128::from(u128::from(self.turn) < amount % portion_count)
    }

    /// This portion of the `sum` of `count` values. The values in each portion have the same mean.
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

    /// By hand: 11 things in four portions, from the third one on.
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
