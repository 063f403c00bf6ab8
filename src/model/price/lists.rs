//! Built-in public price lists.

use std::sync::LazyLock;

use indexmap::IndexMap;
use serde::Deserialize;

use super::{DailyLimits, PriceSpec};

/// A provider's published pricing for one product.
#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PriceList {
    /// A one-line product description.
    pub about: String,
    /// Where the prices were published.
    pub source: String,
    /// The date the prices were retrieved.
    pub date: String,
    /// Notes on the provider's billing rules and any charges the list leaves out.
    pub notes: Vec<String>,
    /// The prices, in the same format as a scenario's price section.
    pub price: PriceSpec,
    /// The limits that a free plan enforces.
    pub daily_limits: Option<DailyLimits>,
    /// Relative cost per built-in location, in arbitrary units. The amounts in `price` are for the
    /// first location.
    #[serde(default)]
    regions: IndexMap<String, f64>,
    /// The name of another list whose `regions` replace this list's.
    regions_as_in: Option<String>,
}

static TEXT: &str = include_str!("lists.toml");

static LISTS: LazyLock<IndexMap<String, PriceList>> =
    LazyLock::new(|| toml::from_str(TEXT).unwrap_or_else(|error| panic!("lists.toml: {error}")));

/// Returns the built-in price lists, keyed by name and in file order.
pub fn price_lists() -> &'static IndexMap<String, PriceList> {
    &LISTS
}

impl PriceList {
    /// Returns `(location name, price multiplier)` pairs for replicas at built-in locations. The
    /// result is empty if the list has no regional pricing.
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

    /// Returns the named list's raw TOML, including its source and notes, or `None` if there's no
    /// such list.
    pub fn text(name: &str) -> Option<&'static str> {
        // This relies on `lists.toml` having blank lines between lists but never inside one.
        let header = format!("[{name}]");
        TEXT.split("\n\n").find(|block| block.starts_with(&header))
    }
}
