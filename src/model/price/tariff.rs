//! Converts usage into monthly cost.

use edgelag_base::ReplicaIx;

use super::{CostItem, DailyLimits};

/// A namespace's resolved pricing.
#[derive(Clone, PartialEq, Debug)]
pub struct Price {
    /// One entry per priced item, in [`CostItem::ALL`] order.
    pub items: Vec<(CostItem, ItemPrice)>,
    /// Each replica's regional price multiplier, which applies to machines, requests, and storage.
    /// Empty if prices don't vary by region.
    pub replica_factors: Vec<f64>,
    /// The limits of a free plan, which the namespaces that have them share.
    pub daily_limits: Option<&'static DailyLimits>,
}

/// The billing rules for one cost item.
#[derive(Clone, PartialEq, Debug)]
pub struct ItemPrice {
    /// The unit price and free allowance.
    pub tariff: Tariff,
    /// Whether usage is billed in every region that hosts a replica.
    pub each_region: bool,
    /// The billing unit in bytes (at least 1). A request whose payload exceeds this size is billed
    /// as multiple requests. `None` if billing ignores size.
    pub unit: Option<u64>,
    /// Whether strongly consistent reads consume twice the units.
    pub double_if_strong: bool,
}

impl Price {
    /// Returns true if `item` has a nonzero price.
    pub fn charges(&self, item: CostItem) -> bool {
        self.item_price(item)
            .is_some_and(|price| !price.tariff.is_free())
    }

    /// Returns true if any item has a free monthly allowance.
    pub fn has_allowance(&self) -> bool {
        self.items
            .iter()
            .any(|(_, price)| price.tariff.included > 0.0)
    }

    /// Returns the number of billing units a `bytes`-sized request consumes beyond the first. For
    /// example, a 2.5 kB value consumes three 1 kB units, so this returns 2.
    pub fn extra_units(&self, item: CostItem, bytes: u64) -> u64 {
        match self.item_price(item).and_then(|price| price.unit) {
            Some(unit) => bytes.saturating_sub(1) / unit,
            None => 0,
        }
    }

    /// Returns the number of units billed for reading `bytes` from the replicas, at least 1.
    pub fn read_units(&self, bytes: u64, is_strong: bool) -> u64 {
        let item = CostItem::OriginRequests;
        let units = 1 + self.extra_units(item, bytes);
        let is_doubled = is_strong
            && self
                .item_price(item)
                .is_some_and(|price| price.double_if_strong);
        if is_doubled {
            units.saturating_mul(2)
        } else {
            units
        }
    }

    /// Returns the replica's regional price multiplier, or 1 if prices don't vary by region.
    pub fn replica_factor(&self, replica: ReplicaIx) -> f64 {
        let factor = self.replica_factors.get(replica.index());
        factor.copied().unwrap_or(1.0)
    }

    /// Returns the monthly per-machine price in the replica's region, in US dollars, or 0 if no
    /// machine price is set.
    pub fn machine_price(&self, replica: ReplicaIx) -> f64 {
        let price = self.item_price(CostItem::Machines);
        price.map_or(0.0, |price| price.tariff.cost(self.replica_factor(replica)))
    }

    fn item_price(&self, item: CostItem) -> Option<&ItemPrice> {
        let (_, price) = self
            .items
            .iter()
            .find(|(candidate, _)| *candidate == item)?;
        Some(price)
    }
}

/// A linear price on monthly usage above a free allowance.
#[derive(Clone, PartialEq, Debug)]
pub struct Tariff {
    /// The amount of usage that `dollars_per_unit` buys, such as a million requests or a gigabyte.
    pub(super) unit: f64,
    /// The free monthly allowance.
    pub(super) included: f64,
    pub(super) dollars_per_unit: f64,
}

impl Tariff {
    /// Returns the cost in US dollars of using `quantity` requests, bytes, or machines in a month.
    pub fn cost(&self, quantity: f64) -> f64 {
        let billed = (quantity - self.included).max(0.0);
        billed / self.unit * self.dollars_per_unit
    }

    fn is_free(&self) -> bool {
        self.dollars_per_unit == 0.0
    }
}
