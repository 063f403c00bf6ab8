//! The price section of a scenario.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::{Bytes, InputError, Spanned};

use super::tariff::{ItemPrice, Tariff};
use super::{CostItem, Price};

const MILLION: f64 = 1e6;
const GIGABYTE: f64 = 1e9;

/// Prices of a namespace in US dollars: a public price list, individual prices, or a list with some
/// prices replaced.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceSpec {
    /// Name of a built-in price list; `edgelag list prices` shows them. Other keys in this table
    /// replace the corresponding prices of the list.
    pub list: Option<Spanned<String>>,
    /// Successful client reads, including cache hits, the reads of updates, and polls. Local cache
    /// hits are free.
    pub(crate) reads: Option<RequestPrice>,
    /// Successful client writes and the writes of updates.
    pub(crate) writes: Option<RequestPrice>,
    /// Successful client deletes.
    pub(crate) deletes: Option<RequestPrice>,
    /// Cache misses that reached the replicas, and polls.
    pub(crate) origin_requests: Option<RequestPrice>,
    /// Bytes that the replicas returned for these reads.
    pub(crate) origin_bytes: Option<VolumePrice>,
    /// Egress: value bytes returned to clients.
    pub(crate) egress: Option<VolumePrice>,
    /// Bytes of written values that are sent to replicas in other regions, once to each region.
    /// Locations within 100 km of each other are one region.
    pub(crate) transfer: Option<VolumePrice>,
    /// Stored bytes: the values that exist at the start of a trial.
    pub(crate) storage: Option<VolumePrice>,
    /// Monthly price of each of a replica's `machines`, whatever its `concurrency`.
    pub machine_per_month: Option<Money>,
    /// Fixed price per month, independent of use.
    pub(crate) base_per_month: Option<Money>,
}

/// An amount in US dollars, 0 to a billion.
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

/// Price of requests per month.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct RequestsSpec {
    /// US dollars per million requests.
    pub(crate) each_million: Money,
    /// Number of free requests per month; default 0.
    #[serde(default)]
    pub(crate) included: u64,
    /// Whether each region is billed, with its own allowance; default false: each request is
    /// billed once.
    #[serde(default)]
    pub(crate) each_region: bool,
    /// Size of a billed unit: a request with a larger value is billed as several. Only for
    /// `origin_requests`, `writes` and `deletes`; by default values of any size are one unit.
    pub(crate) unit: Option<Bytes>,
    /// Whether a strongly consistent read costs twice as much, as in DynamoDB; default false. Only
    /// for `origin_requests`.
    #[serde(default)]
    pub(crate) double_if_strong: bool,
}

/// Price of stored or transferred bytes per month. A gigabyte is 10^9 bytes.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct VolumeSpec {
    /// US dollars per gigabyte, or per gigabyte-month for storage.
    pub(crate) each_gb: Money,
    /// Free volume; default 0.
    #[serde(default)]
    pub(crate) included: Bytes,
    /// Only for `storage`: whether each region is billed, with its own allowance; default false:
    /// each value is billed once.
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

/// A fixed price for each unit, with nothing included.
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
    /// Combines these prices with a price list. The list supplies every price that `self` does not
    /// set. All replicas have the same prices until [`Price::replica_factors`] is filled.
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
