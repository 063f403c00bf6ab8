//! Converts weighted counts to effective sample sizes.
//!
//! Weighted counts overstate the evidence: 10 simulated reads with weight 1,000 count as 10,000
//! reads, but are still only 10 observations.

use edgelag_base::NamespaceIx;

use crate::case::{Case, Flow, OpLabel};
use crate::workload::OpKind;

/// Two averages of one sampling weight factor (read, write, or time).
///
/// Read and write weights exclude the time weight, which is the number of windows that each sampled
/// window represents. An oversampled write can weigh less than 1, but its product with the time
/// weight is at least 1.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct WeightMeans {
    /// The mean weight per simulated operation, Σw / n.
    pub arithmetic: f64,
    /// The size-biased mean weight, Σw² / Σw. Exceeds `arithmetic` when the weights vary.
    pub typical: f64,
}

impl WeightMeans {
    /// Unit weights, for when every operation is simulated.
    pub const ONE: WeightMeans = WeightMeans {
        arithmetic: 1.0,
        typical: 1.0,
    };

    fn max(self, other: WeightMeans) -> WeightMeans {
        WeightMeans {
            arithmetic: self.arithmetic.max(other.arithmetic),
            typical: self.typical.max(other.typical),
        }
    }
}

/// A namespace's expected weights under a sampling plan.
///
/// Dividing a weighted count by the typical weight gives the *effective sample size*: the number of
/// equally weighted operations that would yield the same precision (L. Kish, Survey sampling, 1965,
/// section 11.7).
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct TypicalWeights {
    /// Read weights, including the thinning factor.
    pub reads: WeightMeans,
    /// Weights for writes, updates, and deletes.
    pub writes: WeightMeans,
    /// How many time windows each sampled window represents. This factor multiplies both the read
    /// and the write weights.
    pub time: WeightMeans,
}

impl TypicalWeights {
    /// Unit weights, for an unsampled case.
    pub const ONE: TypicalWeights = TypicalWeights {
        reads: WeightMeans::ONE,
        writes: WeightMeans::ONE,
        time: WeightMeans::ONE,
    };

    /// Returns the typical read weight, including the time weight.
    pub fn read_weight(self) -> f64 {
        self.reads.typical * self.time.typical
    }

    /// Returns a write's typical sampling weight, scaled up for skipped time windows.
    pub fn write_weight(self) -> f64 {
        self.writes.typical * self.time.typical
    }

    /// Returns the typical weight for `op`. If `op` isn't specifically a read or a write, returns
    /// the larger of the read and write weights.
    pub fn weight_for(self, op: OpLabel) -> f64 {
        match op {
            OpLabel::Op(OpKind::Read) => self.read_weight(),
            OpLabel::Op(_) | OpLabel::AllWrites => self.write_weight(),
            _ => self.read_weight().max(self.write_weight()),
        }
    }

    /// Estimates how many simulated writes produced the weighted `count`.
    pub fn simulated_writes(self, count: f64) -> f64 {
        count / (self.writes.arithmetic * self.time.arithmetic)
    }

    /// Resets the time-sampling weight to 1, for a fully simulated interval.
    #[must_use]
    pub fn without_gaps(self) -> TypicalWeights {
        TypicalWeights {
            time: WeightMeans::ONE,
            ..self
        }
    }

    fn max(self, other: TypicalWeights) -> TypicalWeights {
        TypicalWeights {
            reads: self.reads.max(other.reads),
            writes: self.writes.max(other.writes),
            time: self.time.max(other.time),
        }
    }
}

impl Case {
    /// Returns the sampling weights for `namespace`, or unit weights if the case is simulated
    /// in full.
    pub fn typical_weights(&self, namespace: NamespaceIx) -> TypicalWeights {
        match &self.plan.sample {
            Some(sample) => sample.weights[namespace],
            None => self.unsampled_weights(),
        }
    }

    /// Returns the field-wise maximum weights over the namespaces that `flow` uses.
    pub fn typical_flow_weights(&self, flow: &Flow) -> TypicalWeights {
        let step_weights = flow
            .steps
            .iter()
            .map(|step| self.typical_weights(step.namespace));
        step_weights.fold(TypicalWeights::ONE, TypicalWeights::max)
    }

    /// Returns the field-wise maximum weights over all namespaces. Use these for servers, which
    /// namespaces share.
    pub fn max_typical_weights(&self) -> TypicalWeights {
        let weights = self.plan.sample.iter().flat_map(|sample| &sample.weights);
        weights
            .copied()
            .fold(self.unsampled_weights(), TypicalWeights::max)
    }

    fn unsampled_weights(&self) -> TypicalWeights {
        match &self.plan.fast_forward {
            Some(fast_forward) => {
                fast_forward.weights(std::iter::once(self.plan.warmup..self.plan.duration))
            }
            None => TypicalWeights::ONE,
        }
    }
}
