//! Probability distributions for quantities such as message delays and value sizes.

mod batch;
mod lag;
mod percentiles;
mod sampler;
mod spec;
mod stragglers;

pub use batch::wait_for_batch;
pub use lag::{Lag, LagCycles};
pub use percentiles::{MissingPercentile, PercentileKey, Percentiles, Quantile, interpolate};
pub use sampler::{Dist, PointMass, standard_exponential, standard_normal};
pub use spec::{DistSpec, QuantileSpec, WeightedSpec};
pub use stragglers::Stragglers;
