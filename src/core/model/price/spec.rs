//! The price section of a scenario.

use schemars::JsonSchema;
use serde::Deserialize;

use super::tariff::{GIGABYTE, ItemPrice, Tariff};
use super::{CostItem, Price};
use crate::base::{Bytes, Spanned};

/// Prices of a namespace in US dollars: a public price list, individual prices, or a list with some
/// prices replaced.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct PriceSpec {
    /// Name of a built-in price list; `edgelag prices` shows them. Other keys in this table replace
    /// the corresponding prices of the list.
    pub list: Option<Spanned<String>>,
    /// Successful client reads and the reads of updates, whether or not a cache answered.
    pub reads: Option<RequestPrice>,
    /// Successful client writes and the writes of updates.
    pub writes: Option<RequestPrice>,
    /// Successful client deletes.
    pub deletes: Option<RequestPrice>,
    /// Successful client lists, however many keys they return.
    pub lists: Option<RequestPrice>,
    /// Reads that reached the replicas because no cache answered them.
    pub origin_requests: Option<RequestPrice>,
    /// Bytes that the replicas returned for these reads.
    pub origin_bytes: Option<VolumePrice>,
    /// Bytes of the values in responses to clients.
    pub egress: Option<VolumePrice>,
    /// Bytes of written values that are sent to replicas in other locations, once to each location.
    pub transfer: Option<VolumePrice>,
    /// Stored bytes: the values that exist at the start of a trial.
    pub storage: Option<VolumePrice>,
    /// Fixed price per month of each replica, such as that of its server.
    pub replica_per_month: Option<Money>,
    /// Fixed price per month, independent of use.
    pub base_per_month: Option<Money>,
}

/// An amount in US dollars, 0 to a billion.
#[derive(Clone, Copy, PartialEq, PartialOrd, Debug, Deserialize, JsonSchema)]
#[serde(try_from = "f64")]
#[schemars(with = "f64")]
pub struct Money(f64);

impl TryFrom<f64> for Money {
    type Error = String;

    fn try_from(amount: f64) -> Result<Money, String> {
        if (0.0..=1e9).contains(&amount) {
            Ok(Money(amount))
        } else {
            Err(format!(
                "`{amount}` is not a price\nhelp: write US dollars, 0 or more, such as 0.50"
            ))
        }
    }
}

/// Price of requests per month.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct RequestsSpec {
    /// US dollars per million requests.
    pub each_million: Money,
    /// Number of free requests per month; default 0.
    #[serde(default)]
    pub included: u64,
    /// Whether each replica is billed, with its own allowance; default false: each request is
    /// billed once.
    #[serde(default)]
    pub each_replica: bool,
    /// Size of a billed unit: a request with a larger value is billed as several. Only for
    /// `origin_requests`, `writes` and `deletes`; by default values of any size are one unit.
    pub unit: Option<Bytes>,
}

/// Price of stored or transferred bytes per month. A gigabyte is 10^9 bytes.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct VolumeSpec {
    /// US dollars per gigabyte; of storage, per month.
    pub each_gb: Money,
    /// Free volume; default 0.
    #[serde(default)]
    pub included: Bytes,
    /// Only for `storage`: whether each replica is billed, with its own allowance; default false:
    /// each value is billed once.
    #[serde(default)]
    pub each_replica: bool,
}

/// A `RequestsSpec` as a tariff.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(from = "RequestsSpec")]
#[schemars(with = "RequestsSpec")]
pub struct RequestPrice(ItemPrice);

/// A `VolumeSpec` as a tariff.
#[derive(Clone, Debug, Deserialize, JsonSchema)]
#[serde(from = "VolumeSpec")]
#[schemars(with = "VolumeSpec")]
pub struct VolumePrice(ItemPrice);

impl From<RequestsSpec> for RequestPrice {
    fn from(spec: RequestsSpec) -> RequestPrice {
        RequestPrice(ItemPrice {
            tariff: Tariff {
                unit: 1e6,
                included: spec.included as f64,
                each: spec.each_million.0,
            },
            each_replica: spec.each_replica,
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
                each: spec.each_gb.0,
            },
            each_replica: spec.each_replica,
            unit: None,
        })
    }
}

impl PriceSpec {
    /// Resolves the prices; `list` supplies those that the scenario does not set.
    pub fn over(&self, list: Option<&PriceSpec>) -> Price {
        let flat = |money: Money| ItemPrice {
            tariff: Tariff::flat(money.0),
            each_replica: false,
            unit: None,
        };
        let parts = CostItem::ALL.into_iter().filter_map(|item| {
            let part_of = |spec: &PriceSpec| match item {
                CostItem::Reads => spec.reads.as_ref().map(|price| price.0.clone()),
                CostItem::Writes => spec.writes.as_ref().map(|price| price.0.clone()),
                CostItem::Deletes => spec.deletes.as_ref().map(|price| price.0.clone()),
                CostItem::Lists => spec.lists.as_ref().map(|price| price.0.clone()),
                CostItem::OriginRequests => {
                    spec.origin_requests.as_ref().map(|price| price.0.clone())
                }
                CostItem::OriginBytes => spec.origin_bytes.as_ref().map(|price| price.0.clone()),
                CostItem::Egress => spec.egress.as_ref().map(|price| price.0.clone()),
                CostItem::Transfer => spec.transfer.as_ref().map(|price| price.0.clone()),
                CostItem::Storage => spec.storage.as_ref().map(|price| price.0.clone()),
                CostItem::Replicas => spec.replica_per_month.map(flat),
                CostItem::Base => spec.base_per_month.map(flat),
            };
            Some((item, part_of(self).or_else(|| list.and_then(part_of))?))
        });
        Price {
            parts: parts.collect(),
        }
    }
}
