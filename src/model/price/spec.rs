//! Parses a scenario's price section and merges it with a built-in price list.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Bytes, InputError, Spanned};

use super::tariff::{ItemPrice, Tariff};
use super::{CostItem, Price};

const MILLION: f64 = 1e6;
const GIGABYTE: f64 = 1e9;

/// A namespace's pricing, in US dollars. Use a built-in price list, set prices individually, or
/// start from a list and override some of them.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceSpec {
    /// Name of a built-in price list (see `edgelag list prices`). Any other key in this table
    /// overrides the list's price.
    pub list: Option<Spanned<String>>,
    /// Price for successful client reads, including cache hits, polls, and the read half of each
    /// update. Local cache hits are free.
    pub(crate) reads: Option<RequestPrice>,
    /// Price for successful client writes, including the write half of each update.
    pub(crate) writes: Option<RequestPrice>,
    /// Price for successful client deletes.
    pub(crate) deletes: Option<RequestPrice>,
    /// Price for polls and for cache misses that reach the replicas.
    pub(crate) origin_requests: Option<RequestPrice>,
    /// Price for bytes that the replicas return for origin requests.
    pub(crate) origin_bytes: Option<VolumePrice>,
    /// Price for value bytes returned to clients.
    pub(crate) egress: Option<VolumePrice>,
    /// Price for cross-region replication traffic. Each written value is billed once per
    /// destination region. Locations within 100 km of each other count as one region.
    pub(crate) transfer: Option<VolumePrice>,
    /// Price for storage, based on the size of the values that exist when a trial starts.
    pub(crate) storage: Option<VolumePrice>,
    /// Monthly price per machine. A replica is billed for its `machines`, regardless of
    /// `concurrency`.
    pub machine_per_month: Option<Money>,
    /// Flat monthly fee, regardless of usage.
    pub(crate) base_per_month: Option<Money>,
}

/// An amount in US dollars, from 0 to 1 billion.
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug, Deserialize, JsonSchema)]
#[serde(try_from = "f64")]
#[schemars(with = "f64")]
pub struct Money(f64);

impl TryFrom<f64> for Money {
    type Error = InputError;

    fn try_from(dollars: f64) -> Result<Money, InputError> {
        if !(0.0..=1e9).contains(&dollars) {
            return Err(InputError::new(format!("`{dollars}` is not a price"))
                .help("use a non-negative amount in US dollars, such as 0.50"));
        }
        Ok(Money(dollars))
    }
}

/// Request pricing, billed monthly.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RequestsSpec {
    /// US dollars per million requests.
    pub(crate) each_million: Money,
    /// Number of free requests per month; default 0.
    #[serde(default)]
    pub(crate) included: u64,
    /// Whether to bill requests in every region, each with its own free allowance; default false,
    /// which bills each request once.
    #[serde(default)]
    pub(crate) each_region: bool,
    /// Billing unit size: a request with a larger value counts as multiple requests. Applies only
    /// to `origin_requests`, `writes`, and `deletes`. By default, each request is one unit
    /// regardless of size.
    pub(crate) unit: Option<Bytes>,
    /// Whether strongly consistent reads cost double, as in DynamoDB; default false. Applies only
    /// to `origin_requests`.
    #[serde(default)]
    pub(crate) double_if_strong: bool,
}

/// Storage or data transfer pricing, billed monthly. A gigabyte is 10^9 bytes.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct VolumeSpec {
    /// US dollars per gigabyte, or per gigabyte-month for storage.
    pub(crate) each_gb: Money,
    /// Free monthly allowance; default 0.
    #[serde(default)]
    pub(crate) included: Bytes,
    /// Whether to bill storage in every region, each with its own free allowance; default false,
    /// which bills each value once. Applies only to `storage`.
    #[serde(default)]
    pub(crate) each_region: bool,
}

/// A price per request.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(from = "RequestsSpec")]
#[schemars(with = "RequestsSpec")]
pub(crate) struct RequestPrice(ItemPrice);

/// A price per gigabyte.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(from = "VolumeSpec")]
#[schemars(with = "VolumeSpec")]
pub(crate) struct VolumePrice(ItemPrice);

impl From<RequestsSpec> for RequestPrice {
    fn from(spec: RequestsSpec) -> RequestPrice {
        RequestPrice(ItemPrice {
            tariff: Tariff {
                unit: MILLION,
                included: spec.included as f64,
                dollars_per_unit: spec.each_million.0,
            },
            each_region: spec.each_region,
            double_if_strong: spec.double_if_strong,
            unit: spec.unit.map(|unit| unit.as_u64().max(1)),
        })
    }
}

impl From<VolumeSpec> for VolumePrice {
    fn from(spec: VolumeSpec) -> VolumePrice {
        VolumePrice(ItemPrice {
            tariff: Tariff {
                unit: GIGABYTE,
                included: spec.included.as_u64() as f64,
                dollars_per_unit: spec.each_gb.0,
            },
            each_region: spec.each_region,
            unit: None,
            double_if_strong: false,
        })
    }
}

impl From<RequestPrice> for ItemPrice {
    fn from(RequestPrice(price): RequestPrice) -> ItemPrice {
        price
    }
}

impl From<VolumePrice> for ItemPrice {
    fn from(VolumePrice(price): VolumePrice) -> ItemPrice {
        price
    }
}

/// Converts an amount into a flat per-unit price with no free allowance.
impl From<Money> for ItemPrice {
    fn from(Money(dollars_per_unit): Money) -> ItemPrice {
        ItemPrice {
            tariff: Tariff {
                unit: 1.0,
                included: 0.0,
                dollars_per_unit,
            },
            each_region: false,
            unit: None,
            double_if_strong: false,
        }
    }
}

impl PriceSpec {
    /// Resolves the final prices, falling back to `list` for any that `self` leaves unset. Regional
    /// pricing doesn't apply until the caller fills in [`Price::replica_factors`].
    pub fn with_defaults_from(&self, list: Option<&PriceSpec>) -> Price {
        let mut items = Vec::new();
        for item in CostItem::ALL {
            if let Some(price) = self.item_price(item).or_else(|| list?.item_price(item)) {
                items.push((item, price));
            }
        }
        Price {
            items,
            replica_factors: Vec::new(),
            daily_limits: None,
        }
    }

    fn item_price(&self, item: CostItem) -> Option<ItemPrice> {
        match item {
            CostItem::Reads => self.reads.clone().map(ItemPrice::from),
            CostItem::Writes => self.writes.clone().map(ItemPrice::from),
            CostItem::Deletes => self.deletes.clone().map(ItemPrice::from),
            CostItem::OriginRequests => self.origin_requests.clone().map(ItemPrice::from),
            CostItem::OriginBytes => self.origin_bytes.clone().map(ItemPrice::from),
            CostItem::Egress => self.egress.clone().map(ItemPrice::from),
            CostItem::Transfer => self.transfer.clone().map(ItemPrice::from),
            CostItem::Storage => self.storage.clone().map(ItemPrice::from),
            CostItem::Machines => self.machine_per_month.map(ItemPrice::from),
            CostItem::Base => self.base_per_month.map(ItemPrice::from),
        }
    }
}
