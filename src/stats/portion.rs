//! Divides counts into equal portions, without losing any of them.

/// One of several portions into which counted things are dealt like cards, in turn.
///
/// The portions of a count add up to it, and differ by at most 1. A greater count never has a
/// smaller portion, so a part stays within its whole.
#[derive(Clone, Copy, Debug)]
pub struct Portion {
    /// How many portions get a thing before this one does.
    turn: u64,
    /// The number of portions.
    among: u64,
}

impl Portion {
    /// All of `count` portions. The one at the position `first`, modulo `count`, is dealt to first.
    pub fn all(count: usize, first: u64) -> impl Iterator<Item = Portion> {
        let among = count as u64;
        (0..among).map(move |position| Portion {
            turn: (position + among - first % among) % among,
            among,
        })
    }

    /// This portion of a count.
    pub fn of(self, count: u64) -> u64 {
        count / self.among + u64::from(self.turn < count % self.among)
    }

    /// This portion of an amount, such as a time in nanoseconds.
    pub fn of_amount(self, amount: u128) -> u128 {
        let among = u128::from(self.among);
        amount / among + u128::from(u128::from(self.turn) < amount % among)
    }

    /// This portion of the `sum` of `count` values. The values in each portion have the same mean.
    pub fn of_sum(self, sum: u128, count: u64) -> u128 {
        let Some(mean) = sum.checked_div(u128::from(count)) else {
            return self.of_amount(sum);
        };
        mean * u128::from(self.of(count)) + self.of_amount(sum % u128::from(count))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// By hand: 11 things in four portions, from the third one on.
    #[test]
    fn the_rest_goes_to_the_portions_that_are_dealt_to_first() {
        let portions: Vec<u64> = Portion::all(4, 6).map(|portion| portion.of(11)).collect();
        assert_eq!(portions, [3, 2, 3, 3]);
    }

    #[test]
    fn portions_add_up_to_the_whole() {
        for among in 1..9 {
            for count in [0, 1, 7, 60, u64::MAX] {
                let sum = u128::from(count) * 1_000 + u128::from(count / 3);
                let portions = || Portion::all(among, count);

                assert_eq!(portions().map(|one| one.of(count)).sum::<u64>(), count);
                let sums = portions().map(|one| one.of_sum(sum, count));
                assert_eq!(sums.sum::<u128>(), sum);
                assert!(portions().all(|one| one.of(count) > 0 || one.of_sum(sum, count) == 0));
            }
        }
    }
}
