//! Estimates the key count, key popularity, and value sizes from measurements.

use edgelag_base::math::pow;

use super::writer::Writer;
use crate::distribution::Unit;
use crate::file::MeasurementSource;

/// Writes the `[namespace.store.keys]` table. Count and popularity come from the source with the
/// most keys, and sizes come from the first source that reports them.
pub(super) fn write(sources: &[MeasurementSource], writer: &mut Writer) {
    let counts_by_source = sources
        .iter()
        .map(|source| &source.measurements.key_access_counts[..]);
    let access_counts = counts_by_source
        .max_by_key(|access_counts| access_counts.len())
        .unwrap_or_default();
    let sizes = sources
        .iter()
        .find_map(|source| source.measurements.sizes.as_ref());
    let size = sizes.and_then(|sizes| sizes.to_toml("size", Unit::Bytes));
    if access_counts.is_empty() && size.is_none() {
        return;
    }

    writer.line("\n[namespace.store.keys]");
    if !access_counts.is_empty() {
        writer.line(format!(
            "count = {}    # only those in the file",
            access_counts.len()
        ));
    }
    if let Some(Popularity { keys, exponent }) = Popularity::estimate(access_counts) {
        writer.comment(format!("With unused ones, about {keys:.0} exist."));
        writer.line(format!("popularity.zipf = {exponent:.2}"));
    }
    if let Some(size) = size {
        writer.line(size);
    }
}

/// A Zipf distribution fitted to key accesses.
struct Popularity {
    /// The estimated key count, including keys that were never accessed.
    keys: f64,
    exponent: f64,
}

impl Popularity {
    /// Fits a Zipf distribution to per-key access counts. Returns `None` if no key was accessed
    /// more than once.
    ///
    /// A rank-frequency fit would overestimate the skew, because sorting noisy counts steepens the
    /// curve. Instead, we bisect for the exponent that matches the observed collision probability,
    /// which doesn't depend on rank. The Chao1 estimator infers the number of unseen keys from
    /// those seen once and twice (A. Chao, Scand. J. Statistics 11, 1984).
    fn estimate(access_counts: &[u64]) -> Option<Popularity> {
        const MAX_EXPONENT: f64 = 5.0;
        const BISECTION_STEPS: u32 = 20;

        let collisions: f64 = access_counts
            .iter()
            .map(|&count| pair_count(count as f64))
            .sum();
        if collisions == 0.0 {
            return None;
        }
        let collision_rate = collisions / pair_count(access_counts.iter().sum::<u64>() as f64);

        let singletons = access_counts.iter().filter(|&&count| count == 1).count() as f64;
        let doubletons = access_counts.iter().filter(|&&count| count == 2).count() as f64;
        let keys = access_counts.len() as f64 + pair_count(singletons) / (doubletons + 1.0);

        let mut low = 0.0;
        let mut high = MAX_EXPONENT;
        for _ in 0..BISECTION_STEPS {
            let exponent = f64::midpoint(low, high);
            if collision_probability(keys, exponent) < collision_rate {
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

fn pair_count(count: f64) -> f64 {
    count * (count - 1.0).max(0.0) / 2.0
}

/// Returns the probability that two independent Zipf-distributed requests access the same key.
fn collision_probability(keys: f64, exponent: f64) -> f64 {
    let total = generalized_harmonic(keys, exponent);
    generalized_harmonic(keys, 2.0 * exponent) / (total * total)
}

/// Computes the generalized harmonic number, the sum of `rank^-exponent` over `1..=ranks`. Sums the
/// first 1,000 terms exactly and approximates the tail with an integral.
fn generalized_harmonic(ranks: f64, exponent: f64) -> f64 {
    const EXACT_RANKS: f64 = 1000.0;

    let exact = ranks.min(EXACT_RANKS).floor();
    let head: f64 = (1..=exact as u32)
        .map(|rank| pow(f64::from(rank), -exponent))
        .sum();

    // Avoid dividing by zero when the exponent is 1. The integral is then a logarithm, which a tiny
    // `power` approximates.
    let power = if (1.0 - exponent).abs() < 1e-6 {
        1e-6
    } else {
        1.0 - exponent
    };
    head + (pow(ranks.floor() + 0.5, power) - pow(exact + 0.5, power)) / power
}
