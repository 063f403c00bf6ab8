//! Published limits of Workers KV (developers.cloudflare.com/kv/platform/limits and the API
//! reference, stored 2026). The scenario sets the limit of writes per key, `quota.writes_per_key`,
//! and can set others in `limits`. The texts of errors are those that miniflare 4.20260426 has for
//! the platform.

use super::rejection::{Rejection, reject_if};
use super::store_client::{Action, Expiration, NewValue};
use edgelag_core::base::Span;
use edgelag_core::case::SystemLimits;

/// Maximum size of a value in bytes.
pub(super) const VALUE_BYTES: usize = 25 << 20;
/// Maximum size of metadata in bytes.
pub(super) const METADATA_BYTES: usize = 1_024;
/// Minimum time until a value expires, in seconds.
const MIN_EXPIRATION_S: u64 = 60;
/// Minimum `cacheTtl`, unless the scenario has another minimum.
const MIN_CACHE_TTL: Span = Span::from_nanos(30_000_000_000);
/// Maximum number of keys in one page of a list.
pub(super) const LIST_KEYS: usize = 1_000;
/// Maximum number of keys that a Worker can read at once.
pub(super) const BULK_GET_KEYS: usize = 100;
/// Maximum number of keys in a bulk request of the REST API.
pub(super) const BULK_KEYS: usize = 10_000;
/// Maximum size of a bulk request of the REST API in bytes.
pub(super) const BULK_BYTES: usize = 100 << 20;

/// Checks an operation against the limits of its system, and those of Workers KV. `now` is in
/// seconds since 1970.
pub(super) fn check_limits(
    action: &Action,
    limits: Option<&SystemLimits>,
    now: u64,
) -> Result<(), Rejection> {
    match action {
        Action::Get {
            cache_ttl: Some(ttl),
        } => {
            let minimum = limits
                .and_then(|limits| limits.min_ttl)
                .unwrap_or(MIN_CACHE_TTL);
            let [ttl, minimum] = [*ttl, minimum].map(Span::as_secs_f64);
            reject_if(ttl < minimum, || {
                format!("Invalid cache_ttl of {ttl}. Cache TTL must be at least {minimum}.")
            })
        }
        Action::Put(NewValue {
            bytes, expiration, ..
        }) => {
            let (size, limit) = (bytes.len() as u64, limits.and_then(|limits| limits.value));
            if let Some(limit) = limit
                .map(edgelag_core::base::Bytes::as_u64)
                .filter(|&limit| size > limit)
            {
                let message = format!("Value length of {size} exceeds limit of {limit}.");
                return Err(Rejection::too_large(message));
            }
            match *expiration {
                Some(Expiration::After(0)) => Err(Rejection::bad_request(
                    "Invalid expiration_ttl of 0. Please specify integer greater than 0.",
                )),
                Some(Expiration::At(time)) if time <= now => Err(Rejection::bad_request(format!(
                    "Invalid expiration of {time}. Please specify integer greater than the current \
                     number of seconds since the UNIX epoch."
                ))),
                Some(Expiration::After(ttl)) => reject_if(ttl < MIN_EXPIRATION_S, || {
                    format!(
                        "Invalid expiration_ttl of {ttl}. Expiration TTL must be at least \
                         {MIN_EXPIRATION_S}."
                    )
                }),
                Some(Expiration::At(time)) => reject_if(time < now + MIN_EXPIRATION_S, || {
                    format!(
                        "Invalid expiration of {time}. Expiration times must be at least \
                         {MIN_EXPIRATION_S} seconds in the future."
                    )
                }),
                None => Ok(()),
            }
        }
        Action::Get { cache_ttl: None } | Action::Delete => Ok(()),
    }
}
