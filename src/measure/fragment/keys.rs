//! The number, the popularity and the sizes of the keys.

use edgelag_base::math::pow;

use super::writer::Writer;
use crate::distribution::Unit;
use crate::file::Source;

/// The source with the most keys gives their popularity, and the first one with sizes gives those.
pub(super) fn write(sources: &[Source], writer: &mut Writer) {
    let all_uses = sources.iter().map(|source| &source.measured.key_uses[..]);
    let uses = all_uses.max_by_key(|uses| uses.len()).unwrap_or_default();
    let sizes = sources
        .iter()
        .find_map(|source| source.measured.sizes.as_ref());
    let size = sizes.and_then(|sizes| sizes.assignment("size", Unit::Bytes));
    if uses.is_empty() && size.is_none() {
        return;
    }

    writer.line("\n[namespace.store.keys]");
    if !uses.is_empty() {
        writer.line(format!(
            "count = {}    # only those in the file",
            uses.len()
        ));
    }
    if let Some(Popularity { keys, exponent }) = Popularity::estimate(uses) {
        writer.comment(format!("With unused ones, about {keys:.0} exist."));
        writer.line(format!("popularity.zipf = {exponent:.2}"));
    }
    if let Some(size) = size {
        writer.line(size);
    }
}

/// A Zipf distribution.
struct Popularity {
    /// The number of keys, including those that were not used.
    keys: f64,
    exponent: f64,
}

impl Popularity {
    /// From how often each key was used; `None` if none was used twice.
    ///
    /// Sorted counts would be too steep, because chance decides their order. The share of pairs of
    /// requests with the same key has no order. The number of unused keys follows from those used
    /// once and twice (A. Chao, Scand. J. Statistics 11, 1984).
    fn estimate(uses: &[u64]) -> Option<Popularity> {
        const MAX_EXPONENT: f64 = 5.0;
        const HALVINGS: u32 = 20;

        let equal_pairs: f64 = uses.iter().map(|&count| pairs_among(count as f64)).sum();
        if equal_pairs == 0.0 {
            return None;
        }
        let share_of_equal_pairs = equal_pairs / pairs_among(uses.iter().sum::<u64>() as f64);

        let used_once = uses.iter().filter(|&&count| count == 1).count() as f64;
        let used_twice = uses.iter().filter(|&&count| count == 2).count() as f64;
        let keys = uses.len() as f64 + pairs_among(used_once) / (used_twice + 1.0);

        let mut low = 0.0;
        let mut high = MAX_EXPONENT;
        for _ in 0..HALVINGS {
            let exponent = f64::midpoint(low, high);
            if collision_probability(keys, exponent) < share_of_equal_pairs {
                low = exponent;
            } else {
                high = exponent;
            }
        }
        Some(Popularity {
            keys,
            exponent: low,
        })
    }
}

fn pairs_among(count: f64) -> f64 {
    count * (count - 1.0).max(0.0) / 2.0
}

/// The probability that two requests have the same key.
fn collision_probability(keys: f64, exponent: f64) -> f64 {
    let total = sum_of_powers(keys, exponent);
    sum_of_powers(keys, 2.0 * exponent) / (total * total)
}

/// The sum of rank^−exponent over all ranks. After the first ones, it is the integral.
fn sum_of_powers(ranks: f64, exponent: f64) -> f64 {
    const EXACT_RANKS: f64 = 1000.0;

    let exact = ranks.min(EXACT_RANKS).floor();
    let head: f64 = (1..=exact as u32)
        .map(|rank| pow(f64::from(rank), -exponent))
        .sum();

    // The integral of 1/x is the limit of those of the nearby powers.
    let power = if (1.0 - exponent).abs() < 1e-6 {
        1e-6
    } else {
        1.0 - exponent
    };
    head + (pow(ranks.floor() + 0.5, power) - pow(exact + 0.5, power)) / power
}
