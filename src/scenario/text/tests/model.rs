//! A toy schema that exercises the deserializer with structs, maps, lists, unit and data-carrying
//! enum variants, spanned values, and custom validation.

use std::collections::BTreeMap;

use serde::Deserialize;
use toml::Spanned;

use edgelag_base::InputError;

#[derive(Debug, Deserialize, PartialEq)]
pub(super) struct ToyScenario {
    pub(super) seed: Option<u32>,
    pub(super) duration: Seconds,
    pub(super) locations: Option<ToyLocations>,
    #[serde(default)]
    pub(super) namespace: BTreeMap<String, ToyNamespace>,
    #[serde(default)]
    pub(super) client: Vec<ToyClient>,
}

#[derive(Debug, Deserialize, PartialEq)]
pub(super) struct ToyLocations {
    pub(super) edges: Vec<Spanned<String>>,
}

#[derive(Debug, Deserialize, PartialEq)]
pub(super) struct ToyNamespace {
    pub(super) replication: ToyReplication,
    pub(super) popularity: Option<ToyPopularity>,
    pub(super) ttl: Option<Spanned<Seconds>>,
}

#[derive(Debug, Deserialize, PartialEq)]
#[serde(rename_all = "kebab-case")]
pub(super) enum ToyReplication {
    Quorum(ToyQuorum),
    PrimaryBackup { backups: u8 },
    Gossip,
}

#[derive(Debug, Deserialize, PartialEq)]
#[serde(try_from = "UncheckedQuorum")]
pub(super) struct ToyQuorum {
    pub(super) r: u8,
    pub(super) w: u8,
}

#[derive(Debug, Deserialize)]
struct UncheckedQuorum {
    r: u8,
    #[serde(default)]
    w: u8,
}

impl TryFrom<UncheckedQuorum> for ToyQuorum {
    type Error = InputError;

    fn try_from(UncheckedQuorum { r, w }: UncheckedQuorum) -> Result<Self, InputError> {
        if w == 0 {
            return Err(InputError::new("a write waits for nobody").help("set `w` to 1 or more"));
        }
        Ok(Self { r, w })
    }
}

#[derive(Debug, Deserialize, PartialEq)]
#[serde(rename_all = "kebab-case")]
pub(super) enum ToyPopularity {
    Zipf(f64),
    Uniform,
}

#[derive(Debug, Deserialize, PartialEq)]
pub(super) struct ToyClient {
    pub(super) at: String,
    pub(super) reads: bool,
}

#[derive(Debug, Deserialize, PartialEq)]
#[serde(try_from = "String")]
pub(super) struct Seconds(pub(super) u64);

impl TryFrom<String> for Seconds {
    type Error = InputError;

    fn try_from(text: String) -> Result<Self, InputError> {
        if let Some(digits) = text.strip_suffix('s')
            && let Ok(seconds) = digits.parse()
        {
            return Ok(Self(seconds));
        }
        Err(InputError::new(format!("{text} has no unit")).help(format!("write \"{text}s\"")))
    }
}
