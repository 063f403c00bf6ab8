//! Client settings for read-modify-write updates and retries.

use schemars::JsonSchema;
use serde::de::Error;
use serde::{Deserialize, Deserializer};

use edgelag_base::math::exp2;
use edgelag_base::{Duration, InputError, Probability, defaults};

/// How clients perform a read-modify-write update.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum UpdatesSpec {
    /// The client reads and then writes unconditionally, overwriting any write that another client
    /// made in between.
    #[default]
    ReadThenWrite,
    /// The write succeeds only if the value is unchanged since the read. Otherwise the client reads
    /// again and retries.
    CompareAndSet(Retries),
    /// The replica that orders writes applies each update itself, serially, like a Durable Object.
    AtOwner,
}

/// A client's retry and backoff policy.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Retries {
    /// Maximum number of retries after the first attempt; 0 to 100, default 3.
    #[serde(
        default = "defaults::number::<u8, 3>",
        deserialize_with = "bounded_count"
    )]
    pub retries: u8,
    /// Delay before the first retry; default 0s.
    #[serde(default)]
    pub backoff: Duration,
    /// How the delay grows from one retry to the next; it doubles by default.
    #[serde(default)]
    pub(crate) growth: BackoffGrowth,
    /// Cap on the delay before jitter is applied; default 20 s, as in the AWS SDKs.
    #[serde(default = "Retries::default_longest")]
    pub longest: Duration,
    /// Uniform random variation in each delay: `"60%"` turns 125 ms into 50 to 200 ms, and `true`
    /// means 100%; default `true`. Without jitter, operations that fail together retry in lockstep.
    #[serde(default = "Jitter::full")]
    pub jitter: Jitter,
    /// Retry budget shared by the clients at each location, as a fraction of the operations they
    /// start; default unlimited. A token bucket also allows bursts of up to 10 retries, as in
    /// Finagle and gRPC.
    pub budget: Option<Probability>,
}

/// Deserializes the retry count. An invalid value is usually an attempt to retry forever, so the
/// error explains that retries must be bounded.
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
    /// The largest allowed value of `retries`.
    pub const MAX: u8 = 100;

    /// Returns the default backoff cap, 20 seconds.
    pub fn default_longest() -> Duration {
        defaults::seconds::<20>()
    }

    /// Returns the mean backoff before the next retry, in nanoseconds. `earlier_retries` is 0 for
    /// the first retry.
    pub fn mean_backoff_nanos(&self, earlier_retries: u8) -> f64 {
        let growth = match self.growth {
            BackoffGrowth::Constant => 1.0,
            BackoffGrowth::Linear => f64::from(earlier_retries) + 1.0,
            BackoffGrowth::Exponential => exp2(f64::from(earlier_retries.min(100))),
        };
        (self.backoff.as_nanos() as f64 * growth).min(self.longest.as_nanos() as f64)
    }
}

/// Random variation applied to each retry delay.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(
    untagged,
    expecting = "expected true, false, or a share such as \"50%\""
)]
#[schemars(inline)]
pub enum Jitter {
    /// `true` varies the delay by up to 100%, and `false` disables jitter.
    Switch(bool),
    /// Varies the delay by up to this fraction in either direction.
    Share(Probability),
}

impl Jitter {
    fn full() -> Jitter {
        Jitter::Switch(true)
    }

    /// Returns the maximum deviation from the mean backoff, as a fraction from 0 to 1.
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
    /// Every retry waits for `backoff`.
    Constant,
    /// The delay increases by `backoff` with each retry.
    Linear,
    /// The delay doubles with each retry.
    #[default]
    Exponential,
}
