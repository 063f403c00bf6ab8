//! How clients perform read-modify-write updates, and how they retry operations that fail.

use schemars::JsonSchema;
use serde::de::Error;
use serde::{Deserialize, Deserializer};

use edgelag_base::math::exp2;
use edgelag_base::{Duration, InputError, Probability, defaults};

/// How clients perform a read-modify-write update.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum UpdatesSpec {
    /// The client reads, then writes. If another client writes between the two steps, its write is
    /// lost.
    #[default]
    ReadThenWrite,
    /// The write succeeds only if the value is unchanged since the read. Otherwise the client reads
    /// again and retries.
    CompareAndSet(Retries),
    /// The replica that orders the writes applies the changes itself, one after another, as in a
    /// Durable Object.
    AtOwner,
}

/// How a client retries.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Retries {
    /// Maximum number of retries after the first attempt; 0 to 100, default 3.
    #[serde(
        default = "defaults::number::<u8, 3>",
        deserialize_with = "bounded_count"
    )]
    pub retries: u8,
    /// Wait before the first retry; default 0s.
    #[serde(default)]
    pub backoff: Duration,
    /// How the wait grows with each further retry; it doubles by default.
    #[serde(default)]
    pub(crate) growth: BackoffGrowth,
    /// Maximum wait; default 20 s, as in the AWS SDKs.
    #[serde(default = "Retries::default_longest")]
    pub longest: Duration,
    /// Uniform variation of each wait: `"60%"` turns 125 ms into 50 to 200 ms. The default, `true`,
    /// means 100%. Without jitter, operations that fail together also retry together.
    #[serde(default = "Jitter::full")]
    pub jitter: Jitter,
    /// Retry budget of the clients at one location, as a share of the operations they begin;
    /// default unlimited. A token bucket also allows bursts of up to 10 retries, as in Finagle and
    /// gRPC.
    pub budget: Option<Probability>,
}

/// Reads the number of retries. Whatever else stands there usually means "until it works".
fn bounded_count<'de, D: Deserializer<'de>>(deserializer: D) -> Result<u8, D::Error> {
    u8::deserialize(deserializer).map_err(|_| {
        let message = format!(
            "`retries` must be a whole number from 0 to {}",
            Retries::MAX
        );
        let help = "retries must be bounded; to keep trying longer, raise `backoff` and `longest`";
        D::Error::custom(InputError::new(message).help(help))
    })
}

impl Retries {
    /// Maximum number of retries.
    pub const MAX: u8 = 100;

    /// The longest wait if the scenario sets none.
    pub fn default_longest() -> Duration {
        defaults::seconds::<20>()
    }

    /// The mean wait before a retry that follows `earlier_retries` others, in nanoseconds.
    pub fn mean_backoff_nanos(&self, earlier_retries: u8) -> f64 {
        let growth = match self.growth {
            BackoffGrowth::Constant => 1.0,
            BackoffGrowth::Linear => f64::from(earlier_retries) + 1.0,
            BackoffGrowth::Exponential => exp2(f64::from(earlier_retries.min(100))),
        };
        (self.backoff.as_nanos() as f64 * growth).min(self.longest.as_nanos() as f64)
    }
}

/// How much the backoff varies.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(
    untagged,
    expecting = "expected true, false, or a share such as \"50%\""
)]
#[schemars(inline)]
pub enum Jitter {
    /// By up to 100%, or not at all.
    Switch(bool),
    /// By up to this share.
    Share(Probability),
}

impl Jitter {
    fn full() -> Jitter {
        Jitter::Switch(true)
    }

    /// The largest difference from the mean wait, as a share of it; 0 to 1.
    pub fn fraction(self) -> f64 {
        match self {
            Jitter::Switch(is_on) => f64::from(is_on),
            Jitter::Share(fraction) => fraction.as_f64(),
        }
    }
}

/// How the backoff grows between attempts.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum BackoffGrowth {
    /// All waits are `backoff`.
    Constant,
    /// Each wait is longer than the one before by `backoff`.
    Linear,
    /// Each wait is twice as long as the one before.
    #[default]
    Exponential,
}
