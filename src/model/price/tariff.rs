//! Monthly cost as a function of use.

use edgelag_base::ReplicaIx;

use super::CostItem;

/// The prices of a namespace.
#[derive(Clone, PartialEq, Debug)]
pub struct Price {
    /// The cost items that have a price, each once, in the order of [`CostItem::ALL`].
    pub items: Vec<(CostItem, ItemPrice)>,
    /// For each replica, the factor of its region: machines, requests and storage cost this multiple
    /// of their price there. Empty if all regions cost the same.
    pub replica_factors: Vec<f64>,
}

/// How one cost item is billed.
#[derive(Clone, PartialEq, Debug)]
pub struct ItemPrice {
    /// The price of a quantity.
    pub tariff: Tariff,
    /// Whether the quantity is billed for each region with replicas.
    pub each_region: bool,
    /// The size of a billed unit in bytes, at least 1: a request with a larger value is billed as
    /// several. `None` if the size does not matter.
    pub unit: Option<u64>,
    /// Whether a strongly consistent read takes twice as many units.
    pub double_if_strong: bool,
}

impl Price {
    /// Whether a cost item can cost anything.
    pub fn charges(&self, item: CostItem) -> bool {
        self.item_price(item)
            .is_some_and(|price| !price.tariff.is_free())
    }

    /// Whether some quantity of any item is free each month.
    pub fn has_allowance(&self) -> bool {
        self.items
            .iter()
            .any(|(_, price)| price.tariff.included > 0.0)
    }

    /// How many units beyond the first are billed for a request whose value has this size. With a
    /// unit of 1 kB, a value of 2.5 kB is billed as three units, so the result is 2.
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

    /// The factor of the region of a replica; 1 if all regions cost the same.
    pub fn replica_factor(&self, replica: ReplicaIx) -> f64 {
        let factor = self.replica_factors.get(replica.index());
        factor.copied().unwrap_or(1.0)
    }

    /// The monthly price of one machine of a replica in US dollars; 0 if machines have no price.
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

/// The price of a quantity used within a month.
#[derive(Clone, PartialEq, Debug)]
pub struct Tariff {
    /// The quantity that `dollars_per_unit` refers to, such as a million requests or a gigabyte.
    pub(super) unit: f64,
    /// The quantity that is free.
    pub(super) included: f64,
    pub(super) dollars_per_unit: f64,
}

impl Tariff {
    /// The cost in US dollars of a month's quantity: requests, bytes or machines.
    pub fn cost(&self, quantity: f64) -> f64 {
        let billed = (quantity - self.included).max(0.0);
        billed / self.unit * self.dollars_per_unit
    }

    fn is_free(&self) -> bool {
        self.dollars_per_unit == 0.0
    }
}
