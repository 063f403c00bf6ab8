//! Zipf distribution over many ranks.

use std::hint::select_unpredictable;

use rand::RngExt;

use super::inverse_approx::InverseApprox;
use crate::base::Rng;
use crate::base::math::{exp, exp_m1, ln};

/// Ranks 1 to n; the probability of the i-th is proportional to i^-s. The first ranks, which most
/// samples return, use an alias table. The others use rejection-inversion (Hörmann and Derflinger:
/// Rejection-inversion to generate variates from monotone discrete distributions, ACM TOMACS 6(3),
/// 1996), which rarely rejects.
#[derive(Clone, Debug)]
pub(super) struct Zipf {
    /// Cumulative shares of the first ranks; the last one equals [`Zipf::share`].
    cumulative: Vec<f64>,
    /// The total share of the first ranks; 1 if there are no others.
    share: f64,
    /// The reciprocal of the total share of the other ranks.
    tail_scale: f64,
    columns: Vec<Column>,
    /// The number of columns, divided by the share of the first ranks, in units of 2⁻³².
    column_scale: f64,
    tail: TailRanks,
    /// An approximation of the inverse area function for the other ranks.
    inverse: Option<InverseApprox>,
    /// Groups of ranks of nearly equal probability: the weight of each rank, and the number of
    /// ranks.
    groups: Vec<(f64, f64)>,
}

/// An equal part of the share of the first ranks, divided between one rank and another one (Walker:
/// An efficient method for generating discrete random variables with general distributions, ACM
/// TOMS 3(3), 1977). The i-th column belongs to the i-th rank.
#[derive(Clone, Copy, Debug)]
struct Column {
    /// The part of the column that its own rank has, in units of 2⁻³².
    own: u32,
    /// The index of the other rank.
    other: u32,
}

/// Maximum number of ranks in the table, which uses 32 KiB.
const TABLE_RANKS: u32 = 4096;
const TWO_32: f64 = (1u64 << 32) as f64;

/// Divides the shares of ranks with these weights into columns (Vose: A linear algorithm for
/// generating random numbers with a given distribution, IEEE Transactions on Software Engineering
/// 17(9), 1991).
fn columns(weights: &[f64]) -> Vec<Column> {
    let mean = weights.iter().sum::<f64>() / weights.len() as f64;
    let mut left: Vec<f64> = weights.iter().map(|weight| weight / mean).collect();
    let mut columns: Vec<Column> = (0..weights.len() as u32)
        .map(|index| Column {
            own: u32::MAX,
            other: index,
        })
        .collect();
    let (mut small, mut large): (Vec<usize>, Vec<usize>) =
        (0..weights.len()).partition(|&index| left[index] < 1.0);
    while let (Some(&from), Some(index)) = (large.last(), small.pop()) {
        columns[index] = Column {
            own: (left[index] * TWO_32) as u32,
            other: from as u32,
        };
        left[from] -= 1.0 - left[index];
        if left[from] < 1.0 {
            small.extend(large.pop());
        }
    }
    columns
}

/// Number of ranks that are drawn together.
const BLOCK: usize = 64;

/// The ranks after the first ones.
#[derive(Clone, Copy, Debug)]
struct TailRanks {
    ranks: f64,
    exponent: f64,
    /// The shifted area under x^-s where the first rank begins and where the last one ends.
    from: f64,
    to: f64,
    /// A sample at most this far left of its rank is always accepted.
    certain_below: f64,
}

impl Zipf {
    /// Creates the distribution; `ranks` is at least 1, `exponent` at least 0.
    pub(super) fn new(ranks: u32, exponent: f64) -> Zipf {
        let first = ranks.min(TABLE_RANKS);
        let tail = TailRanks::new(first + 1, ranks, exponent);
        let weights: Vec<f64> = (1..=first)
            .map(|rank| tail.height(f64::from(rank)))
            .collect();
        let mut sum = 0.0;
        let mut cumulative: Vec<f64> = weights
            .iter()
            .map(|weight| (sum += weight, sum).1)
            .collect();
        let total = sum
            + if ranks > first {
                tail.total(f64::from(first + 1))
            } else {
                0.0
            };
        cumulative.iter_mut().for_each(|share| *share /= total);
        let share = if ranks > first { sum / total } else { 1.0 };
        let new_inverse =
            || InverseApprox::new(exponent, tail.to, tail.from, |area| tail.area_inverse(area));
        let inverse = (ranks > first).then(new_inverse);
        let (tail_scale, column_scale) = (1.0 / (1.0 - share), f64::from(first) / share * TWO_32);
        let groups = tail
            .rank_groups()
            .map(|(rank, width)| (tail.height(rank), width))
            .collect();
        let columns = columns(&weights);
        Zipf {
            cumulative,
            share,
            tail_scale,
            columns,
            column_scale,
            tail,
            inverse,
            groups,
        }
    }

    /// The probability of a rank.
    pub(super) fn share(&self, rank: u32) -> f64 {
        self.tail.height(f64::from(rank)) * self.cumulative[0]
    }

    /// The total share of the first ranks, at least one.
    pub(super) fn share_of_first(&self, ranks: u32) -> f64 {
        let in_table = self.cumulative.len() as u32;
        if ranks <= in_table {
            return self.cumulative[ranks as usize - 1];
        }
        let after = |rank: u32| self.tail.total(f64::from(rank) + 1.0);
        let all = self.tail.ranks as u32;
        let others = if ranks < all {
            after(ranks) / after(in_table)
        } else {
            0.0
        };
        1.0 - (1.0 - self.share) * others
    }

    /// The expected number of distinct ranks in this many draws.
    pub(super) fn distinct(&self, draws: f64) -> f64 {
        let total: f64 = self
            .groups
            .iter()
            .map(|(weight, width)| width * weight)
            .sum();
        self.groups
            .iter()
            .map(|(weight, width)| -width * exp_m1(-draws * weight / total))
            .sum()
    }

    /// Draws a rank.
    #[inline]
    pub(super) fn sample(&self, rng: &mut Rng) -> u32 {
        let point = rng.random::<f64>();
        if point < self.share {
            self.first_rank(point)
        } else {
            self.later_rank(point, rng)
        }
    }

    /// Draws a rank with each generator, as [`Zipf::sample`] does. Whether a rank is among the
    /// first ones is unpredictable. No branch depends on it here, so this is faster.
    pub(super) fn sample_each(&self, rngs: &mut [Rng], mut report: impl FnMut(usize, u32)) {
        let mut from = 0;
        for rngs in rngs.chunks_mut(BLOCK) {
            let mut points = [0.0; BLOCK];
            let (mut later, mut later_count) = ([0u8; BLOCK], 0);
            for (index, rng) in rngs.iter_mut().enumerate() {
                let point = rng.random::<f64>();
                let is_first = point < self.share;
                report(
                    from + index,
                    self.first_rank(select_unpredictable(is_first, point, 0.0)),
                );
                points[index] = point;
                later[later_count] = index as u8;
                later_count += usize::from(!is_first);
            }
            for index in later[..later_count].iter().map(|&index| usize::from(index)) {
                report(
                    from + index,
                    self.later_rank(points[index], &mut rngs[index]),
                );
            }
            from += BLOCK;
        }
    }

    /// The rank at a point below the share of the first ranks.
    #[inline]
    fn first_rank(&self, point: f64) -> u32 {
        let position = (point * self.column_scale) as i64 as u64;
        let index = ((position >> 32) as usize).min(self.columns.len() - 1);
        let Column { own, other } = self.columns[index];
        select_unpredictable((position as u32) < own, index as u32, other) + 1
    }

    /// The rank at a point above the share of the first ranks, or another of the later ranks.
    #[inline]
    fn later_rank(&self, point: f64, rng: &mut Rng) -> u32 {
        let point = (point - self.share) * self.tail_scale;
        let rank = self
            .inverse
            .as_ref()
            .and_then(|inverse| self.tail.certain_rank(point, inverse));
        rank.unwrap_or_else(|| self.tail.sample(point, rng))
    }
}

impl TailRanks {
    fn new(first: u32, ranks: u32, exponent: f64) -> TailRanks {
        let first = f64::from(first);
        let mut tail = TailRanks {
            ranks: f64::from(ranks),
            exponent,
            from: 0.0,
            to: 0.0,
            certain_below: 0.0,
        };
        tail.from = tail.area(first + 0.5) - tail.height(first);
        tail.to = tail.area(tail.ranks + 0.5);
        tail.certain_below =
            first + 1.0 - tail.area_inverse(tail.area(first + 1.5) - tail.height(first + 1.0));
        tail
    }

    /// The sum of i^-s from `first` on, by the Euler-Maclaurin formula. After thousands of ranks,
    /// the omitted terms are below floating-point precision.
    fn total(&self, first: f64) -> f64 {
        let (from, to) = (self.height(first), self.height(self.ranks));
        let slopes = self.exponent * (from / first - to / self.ranks);
        self.area(self.ranks) - self.area(first) + f64::midpoint(from, to) + slopes / 12.0
    }

    /// The result of [`TailRanks::sample`], if the approximation determines it with certainty.
    #[inline]
    fn certain_rank(&self, point: f64, inverse: &InverseApprox) -> Option<u32> {
        let x = inverse.x(point);
        let (low, high) = (x - x * InverseApprox::SLACK, x + x * InverseApprox::SLACK);
        let rank = |x: f64| (x + 0.5).min(self.ranks) as u32;
        let is_certain =
            rank(low) == rank(high) && f64::from(rank(low)) - low <= self.certain_below;
        is_certain.then(|| rank(low))
    }

    /// Draws a rank; `point` is uniform between 0 and 1.
    fn sample(&self, mut point: f64, rng: &mut Rng) -> u32 {
        loop {
            let area = self.to + point * (self.from - self.to);
            let x = self.area_inverse(area);
            let rank = (x + 0.5).min(self.ranks) as u32;
            let center = f64::from(rank);
            if center - x <= self.certain_below
                || area >= self.area(center + 0.5) - self.height(center)
            {
                return rank;
            }
            point = rng.random();
        }
    }

    /// Groups ranks of nearly equal probability: the centre and the width of each group.
    fn rank_groups(&self) -> impl Iterator<Item = (f64, f64)> + use<> {
        let ranks = self.ranks;
        let width = move |first: f64| (first / 64.0).floor().min(ranks - first + 1.0).max(1.0);
        let first = std::iter::successors(Some(1.0), move |&first| Some(first + width(first)));
        let groups = first.take_while(move |&first| first <= ranks);
        groups.map(move |first| (first + (width(first) - 1.0) / 2.0, width(first)))
    }

    /// The weight of rank x: x^-s.
    pub(super) fn height(&self, x: f64) -> f64 {
        exp(-self.exponent * ln(x))
    }

    /// The area under x^-s from 1 to x: (x^(1-s) - 1) / (1 - s), or ln x if s is 1.
    fn area(&self, x: f64) -> f64 {
        let log = ln(x);
        let t = (1.0 - self.exponent) * log;
        // (e^t - 1) / t
        let factor = if t.abs() > 1e-5 {
            exp_m1(t) / t
        } else {
            1.0 + t / 2.0 * (1.0 + t / 3.0)
        };
        factor * log
    }

    fn area_inverse(&self, area: f64) -> f64 {
        let t = ((1.0 - self.exponent) * area).max(-1.0);
        // ln(1 + t) / t
        let factor = if t.abs() > 1e-5 {
            ln(1.0 + t) / t
        } else {
            1.0 - t * (0.5 - t / 3.0)
        };
        exp(factor * area)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::RngStream;

    const N: u32 = 400_000;

    /// p(i) = i^-s / Σ j^-s. Checks the shares of the first ten ranks and of the tail, within four
    /// standard deviations; for exponents below, at, next to and above 1, and for ranks within and
    /// beyond the table.
    #[test]
    fn sampled_shares_match_the_distribution() {
        for exponent in [0.0, 0.5, 0.99, 1.0, 1.000_000_1, 1.3, 3.0, 20.0] {
            for ranks in [1u32, 2, 50, TABLE_RANKS, TABLE_RANKS + 1, 100_000] {
                let zipf = Zipf::new(ranks, exponent);
                let weight = |i: u32| f64::from(i).powf(-exponent);
                let total: f64 = (1..=ranks).map(weight).sum();
                let mut rng = RngStream::of_trial(5, ranks).rng();
                let mut counts = vec![0u32; ranks as usize + 1];
                (0..N).for_each(|_| counts[zipf.sample(&mut rng) as usize] += 1);
                let assert_close = |count: u32, p: f64| {
                    let sd = (p * (1.0 - p) / f64::from(N)).max(0.0).sqrt();
                    let share = f64::from(count) / f64::from(N);
                    assert!(
                        (share - p).abs() <= 4.0 * sd + 1e-9,
                        "s {exponent}, n {ranks}: {share} for {p}"
                    );
                };
                (1..=ranks.min(10))
                    .for_each(|i| assert_close(counts[i as usize], weight(i) / total));
                for from in [ranks / 2 + 1, TABLE_RANKS + 1] {
                    let tail = (from..=ranks).map(weight).sum::<f64>() / total;
                    assert_close(counts.iter().skip(from as usize).sum(), tail);
                }
            }
        }
    }

    /// For ranks beyond the table, a certain result must equal the exact one, for any exponent.
    /// Most ranks must have a certain result.
    #[test]
    fn certain_ranks_equal_the_exact_ones() {
        for exponent in [0.0, 0.5, 0.99, 1.0, 1.000_000_1, 1.000_002, 1.3, 3.0, 20.0] {
            for ranks in [TABLE_RANKS + 1, 100_000, 1_000_000, 100_000_000] {
                let zipf = Zipf::new(ranks, exponent);
                let mut rng = RngStream::of_trial(6, ranks).rng();
                let mut certain = 0;
                for n in 0..N {
                    let point = if n < 100 {
                        f64::from(n) / 99.0
                    } else {
                        rng.random()
                    };
                    if let Some(rank) = zipf
                        .tail
                        .certain_rank(point, zipf.inverse.as_ref().unwrap())
                    {
                        assert_eq!(
                            rank,
                            zipf.tail.sample(point, &mut rng),
                            "s {exponent}, n {ranks}"
                        );
                        certain += 1;
                    }
                }
                let share = f64::from(certain) / f64::from(N);
                assert!(
                    share > 0.85 || exponent > 1.1,
                    "s {exponent}, n {ranks}: {share}"
                );
            }
        }
    }

    /// Drawing many ranks gives the same ranks as drawing one after another, and leaves the
    /// generators in the same state.
    #[test]
    fn ranks_do_not_depend_on_how_many_are_drawn_together() {
        for (ranks, exponent) in [
            (1, 0.99),
            (TABLE_RANKS, 0.99),
            (1_000_000, 0.99),
            (100_000_000, 1.3),
        ] {
            let zipf = Zipf::new(ranks, exponent);
            let rng = |draw| RngStream::of_trial(7, draw).rng();
            let mut rngs: Vec<Rng> = (0..10_001).map(rng).collect();
            let mut drawn = vec![0; rngs.len()];
            zipf.sample_each(&mut rngs, |index, rank| drawn[index] = rank);
            for (draw, (rank, mut after)) in (0..).zip(drawn.into_iter().zip(rngs)) {
                let mut rng = rng(draw);
                assert_eq!(
                    (zipf.sample(&mut rng), rng.random::<f64>()),
                    (rank, after.random::<f64>())
                );
            }
        }
    }

    /// Compared with the direct sum. The tolerance assumes a total weight of at least 1.
    #[test]
    fn totals_match_the_direct_sum() {
        for exponent in [0.0, 0.5, 0.99, 1.0, 1.3, 3.0] {
            let sum: f64 = (4097..=1_000_000u32)
                .rev()
                .map(|i| f64::from(i).powf(-exponent))
                .sum();
            let total = TailRanks::new(4097, 1_000_000, exponent).total(4097.0);
            assert!(
                (total - sum).abs() < 1e-11 * sum.max(1.0),
                "s {exponent}: {total} for {sum}"
            );
        }
    }
}
