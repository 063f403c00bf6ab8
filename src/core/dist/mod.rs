//! Distributions of quantities, such as message delays and value sizes.

mod counts;
mod gamma;
mod percentiles;
mod sampler;
mod spec;
mod ziggurat;

pub use counts::poisson;
pub use percentiles::{MissingPercentile, PercentileKey, Percentiles, interpolate};
pub use sampler::Dist;
pub use spec::{DistSpec, QuantileSpec, WeightedSpec};
pub use ziggurat::{standard_exponential, standard_normal};
