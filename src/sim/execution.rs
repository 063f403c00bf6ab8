//! The executions: two ways to simulate a trial, with the same results.

use serde::{Deserialize, Serialize};

edgelag_base::named! {
    /// A way to simulate a trial.
    #[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Serialize, Deserialize)]
    pub enum Execution {
        /// Splits a trial by location or by key where the parts are independent.
        #[default]
        Partitioned = "direct",
        /// Simulates every message as an event, in order of time. The reference for the direct
        /// execution.
        Sequential = "general",
    }
}
