//! Works around serde's 32-element limit on arrays. Use with `#[serde(with = "array")]`.

use serde::de::{Deserialize, Deserializer, Error};
use serde::ser::{Serialize, Serializer};

/// Serializes an array as a sequence.
///
/// # Errors
/// Propagates serializer errors.
pub fn serialize<S: Serializer, T: Serialize, const N: usize>(
    array: &[T; N],
    serializer: S,
) -> Result<S::Ok, S::Error> {
    array.as_slice().serialize(serializer)
}

/// Deserializes a sequence into an array.
///
/// # Errors
/// Fails if the deserializer fails or the sequence doesn't have exactly `N` elements.
pub fn deserialize<'de, D: Deserializer<'de>, T: Deserialize<'de>, const N: usize>(
    deserializer: D,
) -> Result<[T; N], D::Error> {
    let list = Vec::<T>::deserialize(deserializer)?;

    <[T; N]>::try_from(list).map_err(|list| {
        let expected = format!("{N} elements");
        Error::invalid_length(list.len(), &expected.as_str())
    })
}
