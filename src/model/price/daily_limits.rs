//! Models a free plan, which blocks an account's requests for the rest of the day instead of billing them.

use serde::Deserialize;

/// How many requests of each kind an account may send per day. The counts reset at 00:00 UTC.
#[derive(Clone, PartialEq, Eq, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct DailyLimits {
    pub(crate) reads: u64,
    pub(crate) writes: u64,
    pub(crate) deletes: u64,
    /// The price list of the same product without the limits.
    pub paid_list: String,
    /// The monthly fee in dollars for moving to `paid_list`.
    pub paid_fee: u32,
}
