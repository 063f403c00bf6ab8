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
    unit: f64,
    /// In increasing order of quantity. Use below the first step is free.
    steps: Vec<PriceStep>,
}

/// A price and the quantity at which it starts.
#[derive(Clone, Copy, PartialEq, Debug)]
pub(super) struct PriceStep {
    pub(super) from: f64,
    pub(super) each: f64,
}

impl Tariff {
    pub(super) fn new(
        unit: f64,
        first: PriceStep,
        beyond: impl Iterator<Item = PriceStep>,
    ) -> Result<Tariff, String> {
        let steps: Vec<PriceStep> = std::iter::once(first).chain(beyond).collect();
        match steps.windows(2).find(|pair| pair[1].from <= pair[0].from) {
            None => Ok(Tariff { unit, steps }),
            Some(pair) => {
                let format_quantity = |step: &PriceStep| match unit {
                    GIGABYTE => format!("{} GB", step.from / GIGABYTE),
                    _ => step.from.to_string(),
                };
                Err(format!(
                    "the price step at {} must be above the previous one at {}\n\
                     help: sort the steps of `beyond` in increasing order, all above `included`",
                    format_quantity(&pair[1]),
                    format_quantity(&pair[0])
                ))
            }
        }
    }

    fn is_free(&self) -> bool {
        self.steps.iter().all(|step| step.each == 0.0)
    }

    /// A price per unit.
    pub(super) fn flat(each: f64) -> Tariff {
        Tariff {
            unit: 1.0,
            steps: vec![PriceStep { from: 0.0, each }],
        }
    }

    /// The cost of a quantity in US dollars. Each step applies only to the part of the quantity
    /// within it.
    pub fn cost(&self, quantity: f64) -> f64 {
        let ends = self
            .steps
            .iter()
            .skip(1)
            .map(|step| step.from)
            .chain([f64::INFINITY]);
        let costs = self.steps.iter().zip(ends).map(|(step, end)| {
            let within = (quantity.min(end) - step.from).max(0.0);
            within / self.unit * step.each
        });
        costs.sum()
    }
}
