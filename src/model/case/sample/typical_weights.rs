//! How much less evidence the counts of a sample are than their size suggests.

use edgelag_base::NamespaceIx;

use crate::case::{Case, Flow, OpLabel};
use crate::workload::OpKind;

/// The weights of one kind of operations, apart from those of time. Rare writes can have
/// weights below 1, but their products with those of time are at least 1.
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct WeightMeans {
    /// The mean over the simulated operations.
    pub arithmetic: f64,
    /// The mean over the operations that they stand for, Σw² / Σw. It is greater if weights differ.
    pub typical: f64,
}

impl WeightMeans {
    /// Those of operations that are all simulated.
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

/// The weights that the plan of a sample lets expect in a namespace.
///
/// A weighted count divided by the typical weight is the *effective number* of its operations: as
/// many of equal weight would be as precise (L. Kish, Survey sampling, 1965, section 11.7).
#[derive(Clone, Copy, PartialEq, Debug)]
pub struct TypicalWeights {
    /// Of reads, with their thinning.
    pub reads: WeightMeans,
    /// Of writes, updates and deletes.
    pub writes: WeightMeans,
    /// Of the measured time.
    pub time: WeightMeans,
}

impl TypicalWeights {
    /// Those of a case that is not sampled.
    pub const ONE: TypicalWeights = TypicalWeights {
        reads: WeightMeans::ONE,
        writes: WeightMeans::ONE,
        time: WeightMeans::ONE,
    };

    /// The typical weight of a read.
    pub fn read_weight(self) -> f64 {
        self.reads.typical * self.time.typical
    }

    /// The typical weight of a write.
    pub fn write_weight(self) -> f64 {
        self.writes.typical * self.time.typical
    }

    /// The typical weight of these operations; of the heavier kind if they include both.
    pub fn weight_for(self, op: OpLabel) -> f64 {
        match op {
            OpLabel::Op(OpKind::Read) => self.read_weight(),
            OpLabel::Op(_) | OpLabel::AllWrites => self.write_weight(),
            _ => self.read_weight().max(self.write_weight()),
        }
    }

    /// The expected number of simulated writes behind a weighted count.
    pub fn simulated_writes(self, count: f64) -> f64 {
        count / (self.writes.arithmetic * self.time.arithmetic)
    }

    /// The weights within a time that is simulated in full.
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
    /// The weights of the operations of a namespace; all 1 without a sample.
    pub fn typical_weights(&self, namespace: NamespaceIx) -> TypicalWeights {
        match &self.sample {
            Some(sample) => sample.weights[namespace],
            None => TypicalWeights::ONE,
        }
    }

    /// The greatest weights in the namespaces of a flow.
    pub fn typical_flow_weights(&self, flow: &Flow) -> TypicalWeights {
        let step_weights = flow
            .steps
            .iter()
            .map(|step| self.typical_weights(step.namespace));
        step_weights.fold(TypicalWeights::ONE, TypicalWeights::max)
    }

    /// The greatest weights in all namespaces, which share the servers.
    pub fn max_typical_weights(&self) -> TypicalWeights {
        let weights = self.sample.iter().flat_map(|sample| &sample.weights);
        weights
            .copied()
            .fold(TypicalWeights::ONE, TypicalWeights::max)
    }
}
