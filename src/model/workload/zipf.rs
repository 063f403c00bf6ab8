//! Samples a Zipf distribution over millions of ranks without storing an entry for each one.
//!
//! An alias table covers the head, where most samples land. The tail uses rejection-inversion,
//! whose cost doesn't depend on the rank count.

use std::hint::select_unpredictable;

use rand::RngExt;

use edgelag_base::Rng;
use edgelag_base::math::{exp, exp_m1, ln, pow};

/// Maximum number of ranks in the alias table. A full table takes 32 KiB.
const TABLE_RANKS: u32 = 4096;

/// Chunk size for [`Zipf::sample_batch`]. Indices within a chunk must fit in a `u8`.
const BATCH_SIZE: usize = 64;

/// A Zipf distribution over ranks 1 to n, where rank i has probability proportional to its weight,
/// i^-s.
#[derive(Clone, Debug)]
pub(super) struct Zipf {
    /// Sampler for the most popular ranks, up to [`TABLE_RANKS`].
    table: AliasTable,
    /// Cumulative probability for each rank in the table.
    cumulative: Vec<f64>,
    /// Probability mass covered by the table. Exactly 1 if the tail is empty.
    table_mass: f64,
    /// Sampler for the ranks beyond the table.
    tail: Tail,
    /// Precomputed `1 / (1 - table_mass)`.
    tail_scale: f64,
    /// Fast path for tail samples, or `None` if the tail is empty.
    inverse: Option<InverseApprox>,
    /// Ranks bucketed by weight, so that [`Zipf::expected_distinct`] doesn't have to visit millions
    /// of them.
    groups: Vec<RankGroup>,
}

/// Consecutive ranks of nearly equal weight.
#[derive(Clone, Copy, Debug)]
struct RankGroup {
    /// Number of ranks in the group.
    size: f64,
    /// Weight at the group's midpoint.
    weight: f64,
}

impl Zipf {
    /// Creates a distribution over `1..=ranks`. Requires `ranks >= 1` and `exponent >= 0`.
    pub(super) fn new(ranks: u32, exponent: f64) -> Zipf {
        let curve = PowerCurve { exponent };
        let table_ranks = ranks.min(TABLE_RANKS);
        let tail = Tail::new(curve, table_ranks + 1, ranks);

        let weights: Vec<f64> = (1..=table_ranks)
            .map(|rank| curve.height(f64::from(rank)))
            .collect();
        let mut cumulative = Vec::with_capacity(weights.len());
        let mut table_weight = 0.0;
        for weight in &weights {
            table_weight += weight;
            cumulative.push(table_weight);
        }

        let mut total_weight = table_weight;
        let mut inverse = None;
        if ranks > table_ranks {
            total_weight += tail.weight_after(table_ranks);
            inverse = Some(InverseApprox::new(curve, tail.end_area, tail.start_area));
        }

        for mass in &mut cumulative {
            *mass /= total_weight;
        }
        let table_mass = table_weight / total_weight;

        Zipf {
            table: AliasTable::new(&weights, table_mass),
            cumulative,
            table_mass,
            tail,
            tail_scale: 1.0 / (1.0 - table_mass),
            inverse,
            groups: group_ranks(curve, ranks),
        }
    }

    pub(super) fn probability(&self, rank: u32) -> f64 {
        // Rank 1 has weight 1, so its probability is the normalization factor.
        self.tail.curve.height(f64::from(rank)) * self.cumulative[0]
    }

    /// Returns the total probability of ranks `1..=ranks`. `ranks` must be at least 1.
    pub(super) fn cdf(&self, ranks: u32) -> f64 {
        let table_ranks = self.cumulative.len() as u32;
        if ranks <= table_ranks {
            return self.cumulative[ranks as usize - 1];
        }
        if f64::from(ranks) >= self.tail.last_rank {
            return 1.0;
        }

        let remaining_tail_fraction =
            self.tail.weight_after(ranks) / self.tail.weight_after(table_ranks);
        1.0 - (1.0 - self.table_mass) * remaining_tail_fraction
    }

    /// Returns the expected number of distinct ranks in `draws` samples. Uses the Poisson
    /// approximation: a rank with probability p appears with probability 1 − e^(−draws · p).
    pub(super) fn expected_distinct(&self, draws: f64) -> f64 {
        let total_weight: f64 = self
            .groups
            .iter()
            .map(|group| group.size * group.weight)
            .sum();
        self.groups
            .iter()
            .map(|group| -group.size * exp_m1(-draws * group.weight / total_weight))
            .sum()
    }

    /// Samples a 1-based rank.
    #[inline]
    pub(super) fn sample(&self, rng: &mut Rng) -> u32 {
        let point = rng.random::<f64>();
        if point < self.table_mass {
            self.table.rank_at(point)
        } else {
            self.sample_tail(point, rng)
        }
    }

    /// Samples one rank per RNG and calls `store(rng_index, rank)`. `store` may be called twice for
    /// the same index, in which case the second call has the correct rank.
    ///
    /// The results match calling [`Zipf::sample`] in a loop, but this is faster because it avoids
    /// the unpredictable table-or-tail branch.
    pub(super) fn sample_batch(&self, rngs: &mut [Rng], mut store: impl FnMut(usize, u32)) {
        for (batch, rngs) in rngs.chunks_mut(BATCH_SIZE).enumerate() {
            let offset = batch * BATCH_SIZE;
            let mut points = [0.0; BATCH_SIZE];
            let mut tail_indices = [0u8; BATCH_SIZE];
            let mut tail_count = 0;

            // First pass: do a table lookup for every sample, and record which ones fall in the
            // tail.
            for (index, rng) in rngs.iter_mut().enumerate() {
                let point = rng.random::<f64>();
                let is_in_table = point < self.table_mass;
                let point_in_table = select_unpredictable(is_in_table, point, 0.0);
                store(offset + index, self.table.rank_at(point_in_table));

                points[index] = point;
                tail_indices[tail_count] = index as u8;
                tail_count += usize::from(!is_in_table);
            }

            // Second pass: overwrite the tail samples' placeholder ranks.
            for &index in &tail_indices[..tail_count] {
                let index = usize::from(index);
                let rank = self.sample_tail(points[index], &mut rngs[index]);
                store(offset + index, rank);
            }
        }
    }

    /// Samples a tail rank. The first attempt reuses `point`, which must be uniform between
    /// [`Zipf::table_mass`] and 1.
    #[inline]
    fn sample_tail(&self, point: f64, rng: &mut Rng) -> u32 {
        let point = (point - self.table_mass) * self.tail_scale;
        if let Some(inverse) = &self.inverse
            && let Some(rank) = self.tail.try_sample_fast(point, inverse)
        {
            return rank;
        }
        self.tail.sample(point, rng)
    }
}

/// Buckets `1..=ranks` into geometrically growing groups of nearly equal per-rank weight. A group
/// starting at rank r holds max(1, r/64) ranks, except that the last group may be smaller.
fn group_ranks(curve: PowerCurve, ranks: u32) -> Vec<RankGroup> {
    let last_rank = f64::from(ranks);
    let mut groups = Vec::new();

    let mut first_rank = 1.0_f64;
    while first_rank <= last_rank {
        let remaining = last_rank - first_rank + 1.0;
        let size = (first_rank / 64.0).floor().clamp(1.0, remaining);
        let middle = first_rank + (size - 1.0) / 2.0;
        groups.push(RankGroup {
            size,
            weight: curve.height(middle),
        });
        first_rank += size;
    }
    groups
}

/// Samples head ranks in O(1) with the alias method (Walker: An efficient method for generating
/// discrete random variables with general distributions, ACM TOMS 3(3), 1977).
///
/// The table splits the probability mass into equal-width columns, one per rank. Each column holds
/// its own rank and at most one other, the alias.
#[derive(Clone, Debug)]
struct AliasTable {
    columns: Vec<AliasColumn>,
    /// Multiplier that converts a uniform sample to 32.32 fixed point. The integer part is the
    /// column index, and the fractional part is the position within that column.
    scale: f64,
}

#[derive(Clone, Copy, Debug)]
struct AliasColumn {
    /// Draws below this cutoff (out of [`COLUMN_WIDTH`]) select the column's own rank.
    threshold: u32,
    /// The zero-based rank for positions at or above `threshold`.
    alias: u32,
}

/// The fixed-point width of an alias table column (2³²).
const COLUMN_WIDTH: f64 = (1u64 << 32) as f64;

impl AliasTable {
    /// Builds a table that maps points in `0..total_mass` to ranks in proportion to `weights`
    /// (Vose: A linear algorithm for generating random numbers with a given distribution, IEEE
    /// Transactions on Software Engineering 17(9), 1991).
    fn new(weights: &[f64], total_mass: f64) -> AliasTable {
        let count = weights.len();
        let mut columns: Vec<AliasColumn> = (0..count as u32)
            .map(|index| AliasColumn {
                threshold: u32::MAX,
                alias: index,
            })
            .collect();

        // Track each rank's unassigned mass, where 1 fills an alias table column.
        let mean = weights.iter().sum::<f64>() / count as f64;
        let mut remaining_mass: Vec<f64> = weights.iter().map(|weight| weight / mean).collect();
        let (mut small, mut large): (Vec<usize>, Vec<usize>) =
            (0..count).partition(|&index| remaining_mass[index] < 1.0);

        // Top off each underfull column with mass from an overfull rank (the donor), which may then
        // become underfull itself.
        while let Some(&donor) = large.last()
            && let Some(index) = small.pop()
        {
            columns[index] = AliasColumn {
                threshold: (remaining_mass[index] * COLUMN_WIDTH) as u32,
                alias: donor as u32,
            };
            remaining_mass[donor] -= 1.0 - remaining_mass[index];
            if remaining_mass[donor] < 1.0 {
                large.pop();
                small.push(donor);
            }
        }

        AliasTable {
            columns,
            scale: count as f64 / total_mass * COLUMN_WIDTH,
        }
    }

    /// Maps `point` to a rank. `point` must be less than the table's total probability mass.
    #[inline]
    fn rank_at(&self, point: f64) -> u32 {
        // Cast through `i64`, because float-to-signed conversion is a single instruction and
        // float-to-unsigned isn't.
        let fixed_point = (point * self.scale) as i64 as u64;
        let index = ((fixed_point >> 32) as usize).min(self.columns.len() - 1);
        let position = fixed_point as u32;

        let column = self.columns[index];
        select_unpredictable(position < column.threshold, index as u32, column.alias) + 1
    }
}

/// The function x^-s, which extends the rank weights to real x.
#[derive(Clone, Copy, Debug)]
struct PowerCurve {
    /// The Zipf exponent s. Nonnegative.
    exponent: f64,
}

/// When |t| is below this cutoff, [`PowerCurve`] evaluates (e^t − 1) / t and ln(1 + t) / t by
/// Taylor series, since both become 0/0 at t = 0.
const TAYLOR_CUTOFF: f64 = 1e-5;

impl PowerCurve {
    fn height(self, x: f64) -> f64 {
        exp(-self.exponent * ln(x))
    }

    /// Integrates the curve from 1 to `x`, giving (x^(1-s) - 1) / (1 - s), or ln x when s = 1.
    fn area(self, x: f64) -> f64 {
        let log = ln(x);
        let t = (1.0 - self.exponent) * log;
        let factor = if t.abs() > TAYLOR_CUTOFF {
            exp_m1(t) / t
        } else {
            1.0 + t / 2.0 * (1.0 + t / 3.0)
        };
        factor * log
    }

    /// Inverts [`area`](PowerCurve::area), returning the x at which the integral reaches `area`.
    fn area_inverse(self, area: f64) -> f64 {
        let t = ((1.0 - self.exponent) * area).max(-1.0);
        let factor = if t.abs() > TAYLOR_CUTOFF {
            ln(1.0 + t) / t
        } else {
            1.0 - t * (0.5 - t / 3.0)
        };
        exp(factor * area)
    }

    /// Returns the lower bound of the acceptance interval for `rank`. The interval ends at
    /// `area(rank + 0.5)`, and its length is exactly the rank's weight.
    fn min_accepted_area(self, rank: f64) -> f64 {
        self.area(rank + 0.5) - self.height(rank)
    }
}

/// Samples ranks beyond the alias table by rejection-inversion (Hörmann and Derflinger:
/// Rejection-inversion to generate variates from monotone discrete distributions, ACM TOMACS 6(3),
/// 1996).
///
/// The sampler draws an area uniformly, inverts the curve's integral to get x, and rounds x to a
/// rank. Because the curve is convex, rounding slightly oversamples each rank, and the rejection
/// step removes the excess.
#[derive(Clone, Copy, Debug)]
struct Tail {
    curve: PowerCurve,
    last_rank: f64,
    /// The curve's integral at the start of the first tail rank, and the lower bound for draws.
    start_area: f64,
    /// The largest area under `curve` that can be sampled, at the end of the last rank.
    end_area: f64,
    /// The squeeze test's bound. If x rounds to `rank` and `rank - x <= squeeze`, the sampler
    /// accepts the rank without running the exact rejection test.
    squeeze: f64,
}

impl Tail {
    fn new(curve: PowerCurve, first_rank: u32, last_rank: u32) -> Tail {
        let first_rank = f64::from(first_rank);
        let last_rank = f64::from(last_rank);
        // The tail's first rank is never rejected, so its second rank has the largest rejection
        // region and determines `squeeze`.
        let second_rank = first_rank + 1.0;

        Tail {
            curve,
            last_rank,
            start_area: curve.min_accepted_area(first_rank),
            end_area: curve.area(last_rank + 0.5),
            squeeze: second_rank - curve.area_inverse(curve.min_accepted_area(second_rank)),
        }
    }

    /// Sums the weights of all ranks after `rank` using the Euler-Maclaurin formula. For ranks in
    /// the thousands, the truncation error is below floating-point precision.
    fn weight_after(&self, rank: u32) -> f64 {
        let first = f64::from(rank) + 1.0;
        let last = self.last_rank;
        let first_weight = self.curve.height(first);
        let last_weight = self.curve.height(last);

        let integral = self.curve.area(last) - self.curve.area(first);
        let slopes = self.curve.exponent * (first_weight / first - last_weight / last);
        integral + f64::midpoint(first_weight, last_weight) + slopes / 12.0
    }

    /// Samples a rank. The first attempt uses `point`, which must be uniform between 0 and 1.
    fn sample(&self, mut point: f64, rng: &mut Rng) -> u32 {
        loop {
            let area = self.end_area + point * (self.start_area - self.end_area);
            let x = self.curve.area_inverse(area);
            let rank = self.nearest_rank(x);

            if self.is_within_squeeze(x, rank)
                || area >= self.curve.min_accepted_area(f64::from(rank))
            {
                return rank;
            }
            point = rng.random();
        }
    }

    /// Tries to compute the result of [`Tail::sample`] with the cheaper approximate inverse.
    /// Returns `None` if approximation error could change the rank or the sample might be rejected.
    #[inline]
    fn try_sample_fast(&self, point: f64, inverse: &InverseApprox) -> Option<u32> {
        let x = inverse.x_at(point);
        let lowest_x = x - x * InverseApprox::MAX_ERROR;
        let highest_x = x + x * InverseApprox::MAX_ERROR;
        let rank = self.nearest_rank(lowest_x);

        // If the approximation is unusable, `x` is NaN and fails the squeeze test.
        if rank == self.nearest_rank(highest_x) && self.is_within_squeeze(lowest_x, rank) {
            Some(rank)
        } else {
            None
        }
    }

    #[inline]
    fn nearest_rank(&self, x: f64) -> u32 {
        (x + 0.5).min(self.last_rank) as u32
    }

    #[inline]
    fn is_within_squeeze(&self, x: f64, rank: u32) -> bool {
        f64::from(rank) - x <= self.squeeze
    }
}

/// A piecewise polynomial approximation of [`PowerCurve::area_inverse`] that avoids logarithms. It
/// splits the area range into equal segments and uses a Taylor expansion around each center.
///
/// The exact inverse is x(a) = (1 + (1 - s) a)^(1 / (1 - s)), or exp(a) when s = 1. At offset Δa
/// from a center, with e = Δa / x^(1 - s), the expansion is x · (1 + e + s e²/2 + s (2s - 1) e³/6 +
/// …).
#[derive(Clone, Debug)]
struct InverseApprox {
    segments: Vec<SeriesSegment>,
    /// Taylor coefficients for the quadratic, cubic, and quartic terms.
    coefficients: [f64; 3],
}

#[derive(Clone, Copy, Debug)]
struct SeriesSegment {
    /// Exact x at the segment's center, or NaN if the series is too inaccurate here. A NaN sentinel
    /// avoids the extra space and per-sample branch of an `Option`.
    x: f64,
    /// Segment width, scaled like the Taylor series variable `e`.
    width: f64,
}

/// Number of Taylor segments. The segment table takes 8 KiB.
const SEGMENTS: usize = 512;

impl InverseApprox {
    /// Relative error bound against the exact inverse, which itself loses several digits when s is
    /// near 1.
    const MAX_ERROR: f64 = 1e-9;

    fn new(curve: PowerCurve, from_area: f64, to_area: f64) -> InverseApprox {
        let s = curve.exponent;
        let second = s / 2.0;
        let third = s * (2.0 * s - 1.0) / 6.0;
        let fourth = s * (2.0 * s - 1.0) * (3.0 * s - 2.0) / 24.0;
        let fifth = fourth * (4.0 * s - 3.0) / 5.0;

        let segment_area = (to_area - from_area) / SEGMENTS as f64;
        let mut segments = Vec::with_capacity(SEGMENTS);
        for index in 0..SEGMENTS {
            let area = from_area + (index as f64 + 0.5) * segment_area;
            let base = 1.0 + (1.0 - s) * area;
            let width = segment_area / base;

            // Require a narrow segment so that the omitted Taylor terms keep shrinking.
            let is_narrow = width.abs() < 0.1 / s.max(1.0);
            let first_omitted_term = fifth * pow(width / 2.0, 5.0);
            // When `base` is near 0, rounding error in `area` is amplified and makes x inaccurate.
            let is_well_conditioned = base > 1e-5 * area.abs();

            let x = if is_narrow && first_omitted_term.abs() < 1e-12 && is_well_conditioned {
                curve.area_inverse(area)
            } else {
                f64::NAN
            };
            segments.push(SeriesSegment { x, width });
        }

        InverseApprox {
            segments,
            coefficients: [second, third, fourth],
        }
    }

    /// Approximates the inverse CDF at `position`, from 0 to 1. Returns NaN where the Taylor series
    /// is too inaccurate.
    #[inline]
    fn x_at(&self, position: f64) -> f64 {
        let scaled = position * SEGMENTS as f64;
        // Cast through `i64`, which is faster than a direct unsigned conversion.
        let index = (scaled as i64 as usize).min(SEGMENTS - 1);
        let segment = self.segments[index];

        let e = (scaled - index as f64 - 0.5) * segment.width;
        let [second, third, fourth] = self.coefficients;
        segment.x * (1.0 + e * (1.0 + e * (second + e * (third + e * fourth))))
    }
}

#[cfg(test)]
mod tests {
    use std::ops::RangeInclusive;

    use super::*;
    use edgelag_base::RngStream;

    const DRAWS: u32 = 400_000;

    /// Sums i^-s over `ranks`, smallest term first.
    fn total_weight(ranks: RangeInclusive<u32>, exponent: f64) -> f64 {
        ranks
            .rev()
            .map(|rank| f64::from(rank).powf(-exponent))
            .sum()
    }

    /// Checks sampled frequencies against p(i) = i^-s / Σ j^-s, within four standard deviations.
    /// Covers each of the first ten ranks, the second half of the ranks, and the tail.
    fn check_sampled_frequencies(ranks: u32, exponent: f64) {
        let zipf = Zipf::new(ranks, exponent);
        let mut rng = RngStream::for_trial(5, ranks).rng();
        let mut counts = vec![0u32; ranks as usize + 1];
        for _ in 0..DRAWS {
            counts[zipf.sample(&mut rng) as usize] += 1;
        }

        let mut ranges: Vec<_> = (1..=ranks.min(10)).map(|rank| rank..=rank).collect();
        ranges.push(ranks / 2 + 1..=ranks);
        ranges.push(TABLE_RANKS + 1..=ranks);

        let total = total_weight(1..=ranks, exponent);
        for range in ranges {
            let count: u32 = range.clone().map(|rank| counts[rank as usize]).sum();
            let sampled = f64::from(count) / f64::from(DRAWS);
            let expected = total_weight(range, exponent) / total;
            let variance = expected * (1.0 - expected) / f64::from(DRAWS);
            assert!(
                (sampled - expected).abs() <= 4.0 * variance.max(0.0).sqrt() + 1e-9,
                "s {exponent}, n {ranks}: {sampled} for {expected}"
            );
        }
    }

    /// Checks sampled frequencies for exponents below, at, near, and above 1, both with and without
    /// a tail.
    #[test]
    fn samples_match_distribution() {
        for exponent in [0.0, 0.5, 0.99, 1.0, 1.000_000_1, 1.3, 3.0, 20.0] {
            for ranks in [1, 2, 50, TABLE_RANKS, TABLE_RANKS + 1, 100_000] {
                check_sampled_frequencies(ranks, exponent);
            }
        }
    }

    /// Whenever the fast path returns a rank, it must match the exact sampler. For exponents up to
    /// 1.1, the fast path must also handle most samples.
    #[test]
    fn fast_path_matches_exact_sampler() {
        for exponent in [0.0, 0.5, 0.99, 1.0, 1.000_000_1, 1.000_002, 1.3, 3.0, 20.0] {
            for ranks in [TABLE_RANKS + 1, 100_000, 1_000_000, 100_000_000] {
                let zipf = Zipf::new(ranks, exponent);
                let inverse = zipf.inverse.as_ref().unwrap();
                let mut rng = RngStream::for_trial(6, ranks).rng();

                let mut fast_path_hits = 0;
                for draw in 0..DRAWS {
                    // Start with an even grid that includes both endpoints.
                    let point = if draw < 100 {
                        f64::from(draw) / 99.0
                    } else {
                        rng.random()
                    };
                    if let Some(rank) = zipf.tail.try_sample_fast(point, inverse) {
                        let exact = zipf.tail.sample(point, &mut rng);
                        assert_eq!(rank, exact, "s {exponent}, n {ranks}");
                        fast_path_hits += 1;
                    }
                }

                let hit_rate = f64::from(fast_path_hits) / f64::from(DRAWS);
                assert!(
                    hit_rate > 0.85 || exponent > 1.1,
                    "s {exponent}, n {ranks}: {hit_rate}"
                );
            }
        }
    }

    /// Batching must change neither the sampled ranks nor the final RNG states.
    #[test]
    fn batch_matches_individual_samples() {
        for (ranks, exponent) in [
            (1, 0.99),
            (TABLE_RANKS, 0.99),
            (1_000_000, 0.99),
            (100_000_000, 1.3),
        ] {
            let zipf = Zipf::new(ranks, exponent);
            let mut single_rngs: Vec<Rng> = (0..10_001)
                .map(|draw| RngStream::for_trial(7, draw).rng())
                .collect();

            let mut batch_rngs = single_rngs.clone();
            let mut batch_ranks = vec![0; batch_rngs.len()];
            zipf.sample_batch(&mut batch_rngs, |index, rank| batch_ranks[index] = rank);

            for (index, rng) in single_rngs.iter_mut().enumerate() {
                assert_eq!(zipf.sample(rng), batch_ranks[index]);
                assert_eq!(rng.random::<f64>(), batch_rngs[index].random::<f64>());
            }
        }
    }

    /// Checks the Euler-Maclaurin tail weight against a term-by-term sum. The tolerance never drops
    /// below 1e-11, because error is relative to the distribution's total weight, which is at least
    /// 1.
    #[test]
    fn tail_weight_matches_direct_sum() {
        for exponent in [0.0, 0.5, 0.99, 1.0, 1.3, 3.0] {
            let sum = total_weight(4097..=1_000_000, exponent);
            let total = Tail::new(PowerCurve { exponent }, 4097, 1_000_000).weight_after(4096);
            assert!(
                (total - sum).abs() < 1e-11 * sum.max(1.0),
                "s {exponent}: {total} for {sum}"
            );
        }
    }
}
