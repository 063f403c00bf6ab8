//! Lets a deserializer choose a table's type by its first key.

use serde::de::{DeserializeSeed, IntoDeserializer, MapAccess};

/// A [`MapAccess`] adapter that lets callers peek at the first key without consuming it.
pub struct PeekedMap<A> {
    map: A,
    first_key: Option<String>,
    is_empty: bool,
}

impl<'de, A: MapAccess<'de>> PeekedMap<A> {
    /// Reads the first key of `map`.
    ///
    /// # Errors
    /// Fails if the key can't be deserialized as a string.
    pub fn new(mut map: A) -> Result<PeekedMap<A>, A::Error> {
        let first_key: Option<String> = map.next_key()?;
        Ok(PeekedMap {
            map,
            is_empty: first_key.is_none(),
            first_key,
        })
    }

    /// Returns the first key, or `None` if the map is empty or the key has already been consumed.
    pub fn first_key(&self) -> Option<&str> {
        self.first_key.as_deref()
    }
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for PeekedMap<A> {
    type Error = A::Error;

    fn next_key_seed<K: DeserializeSeed<'de>>(
        &mut self,
        seed: K,
    ) -> Result<Option<K::Value>, A::Error> {
        match self.first_key.take() {
            Some(key) => seed.deserialize(key.into_deserializer()).map(Some),
            None if self.is_empty => Ok(None),
            None => self.map.next_key_seed(seed),
        }
    }

    fn next_value_seed<V: DeserializeSeed<'de>>(&mut self, seed: V) -> Result<V::Value, A::Error> {
        self.map.next_value_seed(seed)
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use crate::Duration;
    use crate::dist::Dist;

    #[test]
    fn distributions_parse_with_any_deserializer() {
        let text = "a.constant = '2ms'\nb = { p50 = '1ms', p99 = '9ms' }";
        let parsed: BTreeMap<String, Dist<Duration>> = toml::from_str(text).unwrap();
        assert_eq!(parsed["a"].mean(), 2e6);
    }
}
