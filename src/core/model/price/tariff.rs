//! Monthly cost as a function of use.

use super::CostItem;

/// The prices of a namespace by cost item, in the order of [`CostItem::ALL`].
#[derive(Clone, PartialEq, Debug)]
pub struct Price {
    /// Each cost item with its price.
    pub parts: Vec<(CostItem, ItemPrice)>,
}

/// The price of a cost item.
#[derive(Clone, PartialEq, Debug)]
pub struct ItemPrice {
    /// The price of a quantity.
    pub tariff: Tariff,
    /// Whether the quantity is billed for each replica.
    pub each_replica: bool,
    /// The largest value, in bytes, that a request may have to be billed once; `None` if any size
    /// is.
    pub unit: Option<u64>,
}

impl Price {
    /// Whether a cost item can cost anything.
    pub fn charges(&self, item: CostItem) -> bool {
        self.parts
            .iter()
            .any(|(priced_item, part)| *priced_item == item && !part.tariff.is_free())
    }

    /// How many units beyond the first are billed for a request with a value of this size.
    pub fn further_units(&self, item: CostItem, bytes: u64) -> u64 {
        let part = self
            .parts
            .iter()
            .find(|(priced_item, _)| *priced_item == item);
        part.and_then(|(_, part)| part.unit)
            .map_or(0, |unit| bytes.saturating_sub(1) / unit)
    }
}

/// The unit of prices per volume, in bytes.
pub(super) const GIGABYTE: f64 = 1e9;

/// The price of a quantity used within a month.
#[derive(Clone, PartialEq, Debug)]
pub struct Tariff {
    /// The quantity that a price refers to: a million requests or a gigabyte.
    pub(super) unit: f64,
    /// The quantity that is free.
    pub(super) included: f64,
    /// US dollars for each further unit.
    pub(super) each: f64,
}

impl Tariff {
    /// A price per unit, with nothing included.
    pub(super) fn flat(each: f64) -> Tariff {
        Tariff {
            unit: 1.0,
            included: 0.0,
            each,
        }
    }

    fn is_free(&self) -> bool {
        self.each == 0.0
    }

    /// The cost of a quantity in US dollars.
    pub fn cost(&self, quantity: f64) -> f64 {
        let billed = (quantity - self.included).max(0.0);
        billed / self.unit * self.each
    }
}
