//! Chooses each operation's type from a weighted mix of reads, writes, updates, and deletes.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{InputError, Rng};

edgelag_base::named! {
    /// The type of an operation.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
    pub enum OpKind {
        /// Reads a value.
        Read = "read",
        /// Writes a value.
        Write = "write",
        /// Reads a value, modifies it, and immediately writes it back.
        Update = "update",
        /// Deletes a value.
        Delete = "delete",
    }
}

/// Relative weight of each operation type. The weights don't have to sum to 1.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct MixSpec {
    /// Weight of reads; default 0.
    pub read: f64,
    /// Weight of writes; default 0.
    pub write: f64,
    /// Weight of read-modify-write updates; default 0.
    pub update: f64,
    /// Weight of deletes; default 0.
    pub delete: f64,
    /// YCSB workload (A to D, or F) to use instead of explicit weights.
    pub(crate) ycsb: Option<Ycsb>,
}

/// A Yahoo! Cloud Serving Benchmark workload (Cooper, Silberstein, Tam, Ramakrishnan, and Sears:
/// Benchmarking cloud serving systems with YCSB, SoCC 2010, table 2). Workload E requires scans and
/// isn't supported.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
pub(crate) enum Ycsb {
    /// Update heavy: 50% reads, 50% writes.
    A,
    /// Read mostly: 95% reads, 5% writes.
    B,
    /// Reads only.
    C,
    /// Read latest: 95% reads, 5% inserts. Requires `popularity.latest`.
    D,
    /// Short ranges: 95% scans, 5% inserts. Not supported.
    E,
    /// Read-modify-write: 50% reads, 50% updates.
    F,
}

impl Ycsb {
    /// Translates the workload into edgelag's operation weights. YCSB's "update" is a blind write,
    /// so both it and "insert" map to `write`. YCSB's "read-modify-write" maps to `update`.
    fn weights(self) -> Result<MixSpec, InputError> {
        let mut mix = MixSpec::default();
        match self {
            Ycsb::A => {
                mix.read = 0.5;
                mix.write = 0.5;
            }
            Ycsb::B | Ycsb::D => {
                mix.read = 0.95;
                mix.write = 0.05;
            }
            Ycsb::C => mix.read = 1.0,
            Ycsb::E => {
                let error = InputError::new(
                    "YCSB workload E is not supported: it scans up to a hundred keys at once, \
                     and the model has no scans",
                );
                return Err(error.help("use B or D, or set the weights of the mix"));
            }
            Ycsb::F => {
                mix.read = 0.5;
                mix.update = 0.5;
            }
        }
        Ok(mix)
    }
}

const KIND_COUNT: usize = OpKind::ALL.len();

/// Relative weight of each operation type.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(try_from = "MixSpec")]
#[schemars(with = "MixSpec")]
pub struct Mix {
    /// Cumulative probabilities, in [`OpKind::ALL`] order.
    cumulative: [f64; KIND_COUNT],
    reads_latest: bool,
}

impl TryFrom<MixSpec> for Mix {
    type Error = InputError;

    fn try_from(spec: MixSpec) -> Result<Mix, InputError> {
        let weights = [spec.read, spec.write, spec.update, spec.delete];
        let Some(workload) = spec.ycsb else {
            return Mix::from_weights(weights);
        };

        if weights.iter().any(|&weight| weight != 0.0) {
            let error = InputError::new("`ycsb` already defines all weights");
            return Err(error.help("remove `ycsb` or the other weights"));
        }

        let mut mix = Mix::try_from(workload.weights()?)?;
        mix.reads_latest = workload == Ycsb::D;
        Ok(mix)
    }
}

impl Default for Mix {
    /// Returns a read-only mix.
    fn default() -> Mix {
        Mix {
            cumulative: [1.0; KIND_COUNT],
            reads_latest: false,
        }
    }
}

impl Mix {
    /// Builds a mix from read, write, update, and delete counts. Falls back to a read-only mix if
    /// all counts are 0.
    pub fn from_counts(counts: [u64; KIND_COUNT]) -> Mix {
        let weights = counts.map(|count| count as f64);
        Mix::from_weights(weights).unwrap_or_default()
    }

    /// Returns a mix that contains only `kind`.
    pub fn only(kind: OpKind) -> Mix {
        let mut weights = [0.0; KIND_COUNT];
        weights[kind as usize] = 1.0;
        Mix::from_weights(weights).unwrap_or_default()
    }

    /// Scales each operation type's weight by a nonnegative `factor` and renormalizes. Returns
    /// `None` if every weight becomes 0.
    pub fn reweighted(&self, factor: impl Fn(OpKind) -> f64) -> Option<Mix> {
        Mix::from_weights(OpKind::ALL.map(|kind| self.fraction(kind) * factor(kind))).ok()
    }

    /// Validates and normalizes `weights`, given in [`OpKind::ALL`] order.
    fn from_weights(weights: [f64; KIND_COUNT]) -> Result<Mix, InputError> {
        for (kind, weight) in OpKind::ALL.iter().zip(weights) {
            if !weight.is_finite() || weight < 0.0 {
                return Err(InputError::new(format!(
                    "`{}` is {weight}; weights must be finite and non-negative",
                    kind.name()
                )));
            }
        }

        let total: f64 = weights.iter().sum();
        if total <= 0.0 {
            let error = InputError::new("the mix is empty");
            return Err(error.help("set weights, such as { read = 0.99, write = 0.01 }"));
        }
        if total.is_infinite() {
            let error = InputError::new("the sum of the weights is too large");
            return Err(error.help("use smaller weights; only their ratios matter"));
        }

        let mut cumulative = [0.0; KIND_COUNT];
        let mut sum = 0.0;
        for (fraction, weight) in cumulative.iter_mut().zip(weights) {
            sum += weight;
            *fraction = sum / total;
        }
        Ok(Mix {
            cumulative,
            reads_latest: false,
        })
    }

    /// Samples an operation type.
    #[inline]
    pub fn sample(&self, rng: &mut Rng) -> OpKind {
        let point: f64 = rng.random();
        match self
            .cumulative
            .iter()
            .position(|&fraction| point < fraction)
        {
            Some(index) => OpKind::ALL[index],
            // Defensive fallback, in case rounding leaves the last cumulative probability below 1.
            None => self.last_kind_with_weight(),
        }
    }

    fn last_kind_with_weight(&self) -> OpKind {
        let total = self.cumulative[KIND_COUNT - 1];
        let index = self
            .cumulative
            .iter()
            .position(|&fraction| fraction >= total);
        OpKind::ALL[index.expect("the last share is the total")]
    }

    /// Returns the fraction of operations of type `kind`, from 0 to 1.
    pub fn fraction(&self, kind: OpKind) -> f64 {
        match kind as usize {
            0 => self.cumulative[0],
            index => self.cumulative[index] - self.cumulative[index - 1],
        }
    }

    /// Returns the fraction of operations that are writes, updates, or deletes, from 0 to 1.
    pub fn write_fraction(&self) -> f64 {
        1.0 - self.fraction(OpKind::Read)
    }

    /// Returns `true` if reads should favor the newest keys, as in YCSB workload D.
    pub fn reads_latest(&self) -> bool {
        self.reads_latest
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rejects_overflowing_weight_sum() {
        let error = Mix::from_weights([1e308, 1e308, 0.0, 0.0]).unwrap_err();
        assert_eq!(error.message, "the sum of the weights is too large");
    }
}
