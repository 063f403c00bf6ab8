//! Prices and cost items of providers.

mod lists;
mod spec;
mod tariff;

pub use lists::{PriceList, price_lists};
pub use spec::{Money, PriceSpec};
pub use tariff::{ItemPrice, Price, Tariff};

edgelag_base::named! {
    /// A cost item of a bill.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Debug)]
    pub enum CostItem {
        /// Successful client reads, and the reads of updates.
        Reads = "reads",
        /// Successful client writes, and the writes of updates.
        Writes = "writes",
        /// Successful client deletes.
        Deletes = "deletes",
        /// Reads that reached the replicas because no cache answered them.
        OriginRequests = "origin_requests",
        /// Bytes that the replicas returned for these reads.
        OriginBytes = "origin_bytes",
        /// Egress: value bytes returned to clients.
        Egress = "egress",
        /// Bytes of written values that are sent to replicas in other regions.
        Transfer = "transfer",
        /// Stored bytes of values, per month.
        Storage = "storage",
        /// The machines of the replicas, per month.
        Machines = "machines",
        /// The fixed monthly price.
        Base = "base",
    }
}

/// A month of 30 days, in seconds; costs are scaled to it. Providers that bill by the hour use
/// 730 h, which is 1.4% more.
pub const MONTH: f64 = edgelag_base::Rate::SECONDS_PER_MONTH;
