//! Execution strategies: partitioned and sequential, which produce the same results.

use serde::{Deserialize, Serialize};

edgelag_base::named! {
    /// The strategy used to simulate a trial.
    #[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
    pub enum Execution {
        /// Splits the trial into independent partitions, by location or by key, when possible.
        #[default]
        Partitioned = "partitioned",
        /// Simulates every message as an event, in time order. This is the reference implementation
        /// for partitioned execution.
        Sequential = "sequential",
    }
}
