//! Models provider pricing so that simulated usage can be turned into a monthly bill.

mod daily_limits;
mod lists;
mod spec;
mod tariff;

pub use daily_limits::DailyLimits;
pub use lists::{PriceList, price_lists};
pub use spec::{Money, PriceSpec};
pub use tariff::{ItemPrice, Price, Tariff};

edgelag_base::named! {
    /// A line item on a bill.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
    pub enum CostItem {
        /// Successful client reads, including the read half of each update.
        Reads = "reads",
        /// Successful client writes, including the write half of each update.
        Writes = "writes",
        /// Successful client deletes.
        Deletes = "deletes",
        /// Polls and cache misses that reach the replicas.
        OriginRequests = "origin_requests",
        /// Bytes returned by the replicas for origin requests.
        OriginBytes = "origin_bytes",
        /// Value bytes returned to clients.
        Egress = "egress",
        /// Value bytes replicated across regions.
        Transfer = "transfer",
        /// Value bytes stored, billed monthly.
        Storage = "storage",
        /// Replica machines, billed monthly.
        Machines = "machines",
        /// The flat monthly fee.
        Base = "base",
    }
}

/// The billing period in seconds. All costs are scaled to this 30-day month. Providers with hourly
/// billing assume 730 hours, which is 1.4% longer.
pub const MONTH: f64 = edgelag_base::Rate::SECONDS_PER_MONTH;
