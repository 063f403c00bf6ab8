//! Serializes arrays of any length as lists, for `#[serde(with = "array")]`. Serde itself supports
//! at most 32 elements.

use serde::de::{Deserialize, Deserializer, Error};
use serde::ser::{Serialize, Serializer};

/// Serializes an array as a list.
///
/// # Errors
/// Errors of the serializer.
pub fn serialize<S: Serializer, T: Serialize, const N: usize>(
    array: &[T; N],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    array.as_slice().serialize(serializer)
}

/// Deserializes a list of exactly `N` elements.
///
/// # Errors
/// Errors of the deserializer, or a list of another length.
pub fn deserialize<'de, D: Deserializer<'de>, T: Deserialize<'de>, const N: usize>(
    deserializer: D,
) -> Result<[T; N], D::Error> {
    let list = Vec::<T>::deserialize(deserializer)?;

    <[T; N]>::try_from(list).map_err(|list| {
        let expected = format!("{N} elements");
        Error::invalid_length(list.len(), &expected.as_str())
    })
}
