//! Zipf distribution over many ranks: an alias table for the first ranks, which most draws return,
//! and rejection-inversion for the tail, whose size then does not matter.

use std::hint::select_unpredictable;

use rand::RngExt;

use edgelag_base::Rng;
use edgelag_base::math::{exp, exp_m1, ln, pow};

/// Maximum number of ranks in the alias table, which uses 32 KiB.
const TABLE_RANKS: u32 = 4096;

/// Number of ranks that [`Zipf::sample_batch`] draws together. Indices into a batch fit into a `u8`.
const BATCH_SIZE: usize = 64;

/// Ranks 1 to n; the probability of the i-th is proportional to its weight i^-s.
#[derive(Clone, Debug)]
pub(super) struct Zipf {
    /// The first ranks, at most [`TABLE_RANKS`].
    table: AliasTable,
    /// Cumulative shares of the ranks in the table.
    cumulative: Vec<f64>,
    /// The total share of the ranks in the table; exactly 1 if there are no others.
    table_mass: f64,
    /// The ranks after those in the table.
    tail: Tail,
    /// The reciprocal of the total share of the tail.
    tail_scale: f64,
    /// A shortcut for draws from the tail; `None` if the tail has no ranks.
    inverse: Option<InverseApprox>,
    /// All ranks, merged into a few groups. [`Zipf::expected_distinct`] sums over the groups
    /// instead of over millions of ranks.
    groups: Vec<RankGroup>,
}

/// Consecutive ranks of nearly equal weight.
#[derive(Clone, Copy, Debug)]
struct RankGroup {
    /// The number of ranks.
    size: f64,
    /// The weight of the rank in the middle.
    weight: f64,
}

impl Zipf {
    /// Creates the distribution; `ranks` is at least 1, `exponent` at least 0.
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

    /// The probability of a rank.
    pub(super) fn probability(&self, rank: u32) -> f64 {
        // The first rank has the weight 1, so its share converts weights to shares.
        self.tail.curve.height(f64::from(rank)) * self.cumulative[0]
    }

    /// The total share of the first `ranks` ranks, at least one.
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

    /// The expected number of distinct ranks in this many draws. A rank with the share p is among
    /// them with the probability 1 − e^(−draws · p).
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

    /// Draws a rank.
    #[inline]
    pub(super) fn sample(&self, rng: &mut Rng) -> u32 {
        let point = rng.random::<f64>();
        if point < self.table_mass {
            self.table.rank_at(point)
        } else {
            self.sample_tail(point, rng)
        }
    }

    /// Draws a rank with each generator, as [`Zipf::sample`] does, and calls `store` with the index
    /// of the generator and the rank. If it is called twice for an index, the second rank counts.
    ///
    /// The processor cannot predict whether a draw falls into the table or the tail. No branch
    /// depends on that here, so this is faster than a loop over [`Zipf::sample`].
    pub(super) fn sample_batch(&self, rngs: &mut [Rng], mut store: impl FnMut(usize, u32)) {
        for (batch, rngs) in rngs.chunks_mut(BATCH_SIZE).enumerate() {
            let offset = batch * BATCH_SIZE;
            let mut points = [0.0; BATCH_SIZE];
            let mut tail_indices = [0u8; BATCH_SIZE];
            let mut tail_count = 0;

            // Look every draw up in the table, and list those that belong to the tail.
            for (index, rng) in rngs.iter_mut().enumerate() {
                let point = rng.random::<f64>();
                let is_in_table = point < self.table_mass;
                let point_in_table = select_unpredictable(is_in_table, point, 0.0);
                store(offset + index, self.table.rank_at(point_in_table));

                points[index] = point;
                tail_indices[tail_count] = index as u8;
                tail_count += usize::from(!is_in_table);
            }

            // Replace the ranks of the listed draws.
            for &index in &tail_indices[..tail_count] {
                let index = usize::from(index);
                let rank = self.sample_tail(points[index], &mut rngs[index]);
                store(offset + index, rank);
            }
        }
    }

    /// Draws a rank of the tail. The first attempt uses `point`, which is uniform between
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

/// Divides the ranks 1 to `ranks` into groups of nearly equal weight. A group that begins at rank r
/// contains r/64 ranks, and at least one.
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

/// Draws one of the first ranks in constant time (Walker: An efficient method for generating
/// discrete random variables with general distributions, ACM TOMS 3(3), 1977).
///
/// The total probability is cut into columns of equal width, one for each rank. Each column is
/// divided between its own rank and at most one other rank, its alias.
#[derive(Clone, Debug)]
struct AliasTable {
    columns: Vec<AliasColumn>,
    /// Converts a point to a fixed-point number: the column in the upper 32 bits, the position
    /// within the column in the lower ones.
    scale: f64,
}

#[derive(Clone, Copy, Debug)]
struct AliasColumn {
    /// Positions below it, out of [`COLUMN_WIDTH`], belong to the column's own rank.
    threshold: u32,
    /// The index of the rank that has the rest of the column.
    alias: u32,
}

/// The number of positions in a column: 2³².
const COLUMN_WIDTH: f64 = (1u64 << 32) as f64;

impl AliasTable {
    /// The table of ranks with these weights, for points from 0 to `total_share` (Vose: A linear
    /// algorithm for generating random numbers with a given distribution, IEEE Transactions on
    /// Software Engineering 17(9), 1991).
    fn new(weights: &[f64], total_mass: f64) -> AliasTable {
        let count = weights.len();
        let mut columns: Vec<AliasColumn> = (0..count as u32)
            .map(|index| AliasColumn {
                threshold: u32::MAX,
                alias: index,
            })
            .collect();

        // How much of each rank still has to be placed, in columns.
        let mean = weights.iter().sum::<f64>() / count as f64;
        let mut remaining_mass: Vec<f64> = weights.iter().map(|weight| weight / mean).collect();
        let (mut small, mut large): (Vec<usize>, Vec<usize>) =
            (0..count).partition(|&index| remaining_mass[index] < 1.0);

        // A large rank fills up the column of a small one, and may become small itself.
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

    /// The rank at a point below the total share of the table.
    #[inline]
    fn rank_at(&self, point: f64) -> u32 {
        // Processors convert to a signed integer in one instruction, but not to an unsigned one.
        let fixed_point = (point * self.scale) as i64 as u64;
        let index = ((fixed_point >> 32) as usize).min(self.columns.len() - 1);
        let position = fixed_point as u32;

        let column = self.columns[index];
        select_unpredictable(position < column.threshold, index as u32, column.alias) + 1
    }
}

/// The curve x^-s, whose heights at whole numbers are the weights of the ranks.
#[derive(Clone, Copy, Debug)]
struct PowerCurve {
    /// s, at least 0.
    exponent: f64,
}

/// [`PowerCurve`] computes (e^t − 1) / t and ln(1 + t) / t. If |t| is below this limit, these
/// quotients are close to 0/0, and their Taylor series are used instead.
const TAYLOR_CUTOFF: f64 = 1e-5;

impl PowerCurve {
    fn height(self, x: f64) -> f64 {
        exp(-self.exponent * ln(x))
    }

    /// The area under the curve from 1 to x: (x^(1-s) - 1) / (1 - s), or ln x if s is 1.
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

    /// The x up to which the curve has this [`area`](PowerCurve::area).
    fn area_inverse(self, area: f64) -> f64 {
        let t = ((1.0 - self.exponent) * area).max(-1.0);
        let factor = if t.abs() > TAYLOR_CUTOFF {
            ln(1.0 + t) / t
        } else {
            1.0 - t * (0.5 - t / 3.0)
        };
        exp(factor * area)
    }

    /// The smallest area for which a draw of this rank is accepted. It is chosen so that the
    /// accepted interval, which ends at the area of rank + 1/2, is exactly as long as the weight of
    /// the rank.
    fn min_accepted_area(self, rank: f64) -> f64 {
        self.area(rank + 0.5) - self.height(rank)
    }
}

/// Draws the ranks that are not in the alias table, by rejection-inversion (Hörmann and Derflinger:
/// Rejection-inversion to generate variates from monotone discrete distributions, ACM TOMACS 6(3),
/// 1996).
///
/// A uniform area under the curve is inverted to an x, which is rounded to a rank. The curve is
/// convex, so this gives each rank slightly more than its weight. The excess is rejected.
#[derive(Clone, Copy, Debug)]
struct Tail {
    curve: PowerCurve,
    last_rank: f64,
    /// The area at which the first rank of the tail begins.
    start_area: f64,
    /// The area at which the last rank ends.
    end_area: f64,
    /// An x at most this far left of its rank is always accepted, which saves the exact test.
    squeeze: f64,
}

impl Tail {
    fn new(curve: PowerCurve, first_rank: u32, last_rank: u32) -> Tail {
        let first_rank = f64::from(first_rank);
        let last_rank = f64::from(last_rank);
        // The first rank has no excess, and the second has the largest one.
        let second_rank = first_rank + 1.0;

        Tail {
            curve,
            last_rank,
            start_area: curve.min_accepted_area(first_rank),
            end_area: curve.area(last_rank + 0.5),
            squeeze: second_rank - curve.area_inverse(curve.min_accepted_area(second_rank)),
        }
    }

    /// The total weight of all ranks after this one, by the Euler-Maclaurin formula. After
    /// thousands of ranks, the omitted terms are below floating-point precision.
    fn weight_after(&self, rank: u32) -> f64 {
        let first = f64::from(rank) + 1.0;
        let last = self.last_rank;
        let first_weight = self.curve.height(first);
        let last_weight = self.curve.height(last);

        let integral = self.curve.area(last) - self.curve.area(first);
        let slopes = self.curve.exponent * (first_weight / first - last_weight / last);
        integral + f64::midpoint(first_weight, last_weight) + slopes / 12.0
    }

    /// Draws a rank. The first attempt uses `point`, which is uniform between 0 and 1.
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

    /// A shortcut for [`Tail::sample`] that uses the approximate inverse. Returns `None` if the
    /// error of the approximation could change the rank, or if the draw might be rejected.
    #[inline]
    fn try_sample_fast(&self, point: f64, inverse: &InverseApprox) -> Option<u32> {
        let x = inverse.x_at(point);
        let lowest_x = x - x * InverseApprox::MAX_ERROR;
        let highest_x = x + x * InverseApprox::MAX_ERROR;
        let rank = self.nearest_rank(lowest_x);

        // If x is NaN, it is not within the squeeze.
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

/// Approximates [`PowerCurve::area_inverse`] over an interval of areas without logarithms. The
/// interval is cut into equal segments, each with a Taylor series around its center.
///
/// The function is x(a) = (1 + (1 - s) a)^(1 / (1 - s)), or exp(a) if s is 1. For a step Δa from
/// the center, let e = Δa / x^(1 - s). Then the series is x · (1 + e + s e²/2 + s (2s - 1) e³/6 +
/// …).
#[derive(Clone, Debug)]
struct InverseApprox {
    segments: Vec<SeriesSegment>,
    /// Coefficients of the second, third and fourth power of e.
    coefficients: [f64; 3],
}

#[derive(Clone, Copy, Debug)]
struct SeriesSegment {
    /// The exact x at the center. NaN if the series is not accurate enough in this segment: unlike
    /// an `Option`, that needs neither space nor a branch in each draw.
    x: f64,
    /// The width of the segment in units of e.
    width: f64,
}

/// Number of segments; they use 8 KiB.
const SEGMENTS: usize = 512;

impl InverseApprox {
    /// Maximum relative difference from the exact function, which itself loses several digits if s
    /// is close to 1.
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

            // In a narrow segment, each omitted term is smaller than the one before it.
            let is_narrow = width.abs() < 0.1 / s.max(1.0);
            let first_omitted_term = fifth * pow(width / 2.0, 5.0);
            // If the base is almost 0, the rounding error of the area becomes visible in x.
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

    /// Approximates x at a relative position in the interval, 0 to 1; NaN if the series is not
    /// accurate enough there.
    #[inline]
    fn x_at(&self, position: f64) -> f64 {
        let scaled = position * SEGMENTS as f64;
        // The conversion to a signed integer is the faster one.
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

    /// The sum of i^-s, from the smallest term to the largest.
    fn total_weight(ranks: RangeInclusive<u32>, exponent: f64) -> f64 {
        ranks
            .rev()
            .map(|rank| f64::from(rank).powf(-exponent))
            .sum()
    }

    /// p(i) = i^-s / Σ j^-s. Checks the shares of the first ten ranks, of the second half and of
    /// the tail, within four standard deviations.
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

    /// For exponents below, at, next to and above 1, and for ranks within and beyond the table.
    #[test]
    fn samples_match_distribution() {
        for exponent in [0.0, 0.5, 0.99, 1.0, 1.000_000_1, 1.3, 3.0, 20.0] {
            for ranks in [1, 2, 50, TABLE_RANKS, TABLE_RANKS + 1, 100_000] {
                check_sampled_frequencies(ranks, exponent);
            }
        }
    }

    /// For ranks beyond the table, a certain result must equal the exact one, for any exponent.
    /// Most ranks must have a certain result.
    #[test]
    fn fast_path_matches_exact_sampler() {
        for exponent in [0.0, 0.5, 0.99, 1.0, 1.000_000_1, 1.000_002, 1.3, 3.0, 20.0] {
            for ranks in [TABLE_RANKS + 1, 100_000, 1_000_000, 100_000_000] {
                let zipf = Zipf::new(ranks, exponent);
                let inverse = zipf.inverse.as_ref().unwrap();
                let mut rng = RngStream::for_trial(6, ranks).rng();

                let mut fast_path_hits = 0;
                for draw in 0..DRAWS {
                    // The first points are evenly spaced and include both ends.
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

    /// Drawing many ranks gives the same ranks as drawing one after another, and leaves the
    /// generators in the same state.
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

    /// Compared with the direct sum. The tolerance assumes a total weight of at least 1.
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
