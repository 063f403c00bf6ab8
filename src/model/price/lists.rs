//! Built-in public price lists.

use std::sync::LazyLock;

use indexmap::IndexMap;
use serde::Deserialize;

use super::PriceSpec;

/// The published prices of a provider.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PriceList {
    /// One line that describes the product.
    pub about: String,
    /// Source of the prices.
    pub source: String,
    /// Date on which the source showed them.
    pub date: String,
    /// How the provider bills, and what the list omits.
    pub notes: Vec<String>,
    /// The prices, as a scenario would write them.
    pub price: PriceSpec,
    /// What the product costs in each of these built-in locations, in any unit. The prices of the
    /// list are those of the first one.
    #[serde(default)]
    regions: IndexMap<String, f64>,
    /// The name of another list, whose `regions` apply instead.
    regions_as_in: Option<String>,
}

static TEXT: &str = include_str!("lists.toml");

static LISTS: LazyLock<IndexMap<String, PriceList>> =
    LazyLock::new(|| toml::from_str(TEXT).unwrap_or_else(|error| panic!("lists.toml: {error}")));

/// All price lists by name, in the order of the file.
pub fn price_lists() -> &'static IndexMap<String, PriceList> {
    &LISTS
}

impl PriceList {
    /// The names of built-in locations, each with the multiple of the prices that a replica costs
    /// there. Empty if the list does not distinguish regions.
    pub fn region_factors(&self) -> Vec<(&str, f64)> {
        let regions = match &self.regions_as_in {
            Some(other) => &price_lists()[other].regions,
            None => &self.regions,
        };
        let Some((_, base)) = regions.first() else {
            return Vec::new();
        };

        regions
            .iter()
            .map(|(name, price)| (name.as_str(), price / base))
            .collect()
    }

    /// The text of the list in the file, with its source and notes; `None` if the name is unknown.
    pub fn text(name: &str) -> Option<&'static str> {
        // In the file, each list is one block without empty lines.
        let header = format!("[{name}]");
        TEXT.split("\n\n").find(|block| block.starts_with(&header))
    }
}
