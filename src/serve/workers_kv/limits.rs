//! Enforces Workers KV request limits.
//!
//! The scenario configures request limits in `quota` and `limits`. Anything that `limits` leaves
//! unset defaults to the Workers KV limit (developers.cloudflare.com/kv/platform/limits and the API
//! reference, archived 2026). Error messages match miniflare 4.20260426.

use hyper::StatusCode;

use edgelag_base::Duration;
use edgelag_model::case::SystemLimits;

use crate::http::rejection::Rejection;

const MAX_KEY_BYTES: usize = 512;
pub(super) const MAX_VALUE_BYTES: usize = 25 << 20;
pub(super) const MAX_METADATA_BYTES: usize = 1_024;
/// Minimum expiration TTL, unless the scenario sets `limits.min_expiry`.
const DEFAULT_MIN_EXPIRY: Duration = Duration::from_secs(60);
/// Minimum `cacheTtl`, unless the scenario sets `limits.min_ttl`.
const DEFAULT_MIN_TTL: Duration = Duration::from_secs(30);
/// Maximum number of keys per list page.
pub(super) const MAX_LIST_KEYS: usize = 1_000;
pub(super) const MAX_BULK_GET_KEYS: usize = 100;
/// Maximum number of keys per REST API bulk put or delete.
pub(super) const MAX_BULK_WRITE_KEYS: usize = 10_000;
/// Maximum body size for a REST API bulk request.
pub(super) const MAX_BULK_BYTES: usize = 100 << 20;

/// An absolute or relative expiration time.
#[derive(Clone, Copy, Debug)]
pub(super) enum Expiration {
    /// A Unix timestamp, in seconds.
    At(u64),
    /// A TTL in seconds, measured from the put.
    After(u64),
}

impl Expiration {
    /// Builds an expiration from a put's optional parameters. `ttl` wins if both are set.
    pub(super) fn new(at: Option<u64>, ttl: Option<u64>) -> Option<Expiration> {
        ttl.map(Expiration::After).or(at.map(Expiration::At))
    }
}

/// The per-namespace request limits that a scenario can override.
#[derive(Clone, Copy, Debug)]
pub(super) struct Limits {
    max_value_bytes: u64,
    min_ttl: Duration,
    min_expiry: Duration,
}

impl Limits {
    pub(super) fn new(system: Option<&SystemLimits>) -> Limits {
        let mut limits = Limits {
            max_value_bytes: MAX_VALUE_BYTES as u64,
            min_ttl: DEFAULT_MIN_TTL,
            min_expiry: DEFAULT_MIN_EXPIRY,
        };
        let Some(system) = system else {
            return limits;
        };

        if let Some(value) = system.value {
            limits.max_value_bytes = value.as_u64();
        }
        limits.min_ttl = system.min_ttl.unwrap_or(limits.min_ttl);
        limits.min_expiry = system.min_expiry.unwrap_or(limits.min_expiry);
        limits
    }

    pub(super) fn check_cache_ttl(self, ttl: Duration) -> Result<(), Rejection> {
        if ttl < self.min_ttl {
            return Err(Rejection::bad_request(format!(
                "Invalid cache_ttl of {}. Cache TTL must be at least {}.",
                ttl.as_secs_f64(),
                self.min_ttl.as_secs_f64()
            )));
        }
        Ok(())
    }

    pub(super) fn check_value(self, value: &[u8]) -> Result<(), Rejection> {
        if value.len() as u64 > self.max_value_bytes {
            return Err(Rejection::too_large(format!(
                "Value length of {} exceeds limit of {}.",
                value.len(),
                self.max_value_bytes
            )));
        }
        Ok(())
    }

    /// Converts `expiration` to a TTL in seconds, given the Unix time `now`. Rejects an expiration
    /// that isn't in the future or is sooner than `min_expiry` allows.
    pub(super) fn seconds_until(self, expiration: Expiration, now: u64) -> Result<u64, Rejection> {
        // Round up, since the protocol only supports whole seconds.
        let minimum = self.min_expiry.as_nanos().div_ceil(1_000_000_000);
        let message = match expiration {
            Expiration::After(0) => {
                "Invalid expiration_ttl of 0. Please specify integer greater than 0.".to_owned()
            }
            Expiration::After(ttl) if ttl < minimum => {
                format!(
                    "Invalid expiration_ttl of {ttl}. Expiration TTL must be at least {minimum}."
                )
            }
            Expiration::After(ttl) => return Ok(ttl),
            Expiration::At(time) if time <= now => format!(
                "Invalid expiration of {time}. Please specify integer greater than the current \
                 number of seconds since the UNIX epoch."
            ),
            Expiration::At(time) if time - now < minimum => format!(
                "Invalid expiration of {time}. Expiration times must be at least {minimum} seconds \
                 in the future."
            ),
            Expiration::At(time) => return Ok(time - now),
        };
        Err(Rejection::bad_request(message))
    }
}

pub(super) fn check_key(key: &str) -> Result<(), Rejection> {
    if key.is_empty() {
        return Err(Rejection::bad_request("Key names must not be empty"));
    }
    if key == "." || key == ".." {
        return Err(Rejection::bad_request(format!(
            "Illegal key name \"{key}\". Please use a different name."
        )));
    }

    let length = key.len();
    if length > MAX_KEY_BYTES {
        return Err(Rejection::new(
            StatusCode::URI_TOO_LONG,
            format!(
                "UTF-8 encoded length of {length} exceeds key length limit of {MAX_KEY_BYTES}."
            ),
        ));
    }
    Ok(())
}

pub(super) fn check_metadata(metadata: &str) -> Result<(), Rejection> {
    let length = metadata.len();
    if length > MAX_METADATA_BYTES {
        return Err(Rejection::too_large(format!(
            "Metadata length of {length} exceeds limit of {MAX_METADATA_BYTES}."
        )));
    }
    Ok(())
}

/// Validates a list page size. `name` is the query parameter to cite in the error message.
pub(super) fn check_page_size(name: &str, keys: u64) -> Result<(), Rejection> {
    let bound = if keys == 0 {
        "greater than 0".to_owned()
    } else if keys > MAX_LIST_KEYS as u64 {
        format!("less than {MAX_LIST_KEYS}")
    } else {
        return Ok(());
    };
    Err(Rejection::bad_request(format!(
        "Invalid {name} of {keys}. Please specify an integer {bound}."
    )))
}

pub(super) fn check_bulk_get(keys: usize) -> Result<(), Rejection> {
    if keys == 0 {
        return Err(Rejection::bad_request(
            "You must request a minimum of 1 key",
        ));
    }
    if keys > MAX_BULK_GET_KEYS {
        return Err(Rejection::bad_request(format!(
            "You can request a maximum of {MAX_BULK_GET_KEYS} keys"
        )));
    }
    Ok(())
}

pub(super) fn check_bulk_write(keys: usize) -> Result<(), Rejection> {
    if keys > MAX_BULK_WRITE_KEYS {
        return Err(Rejection::bad_request(format!(
            "A request can contain at most {MAX_BULK_WRITE_KEYS} keys"
        )));
    }
    Ok(())
}
