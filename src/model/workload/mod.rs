//! Models client workloads: when operations arrive, which keys they access, and what they do.

mod arrivals;
mod day;
mod hedge;
mod home_keys;
mod keys;
mod mix;
mod peak;
mod popularity;
mod pulses;
mod shuffle;
mod trace;
mod zipf;

pub use arrivals::{ArrivalGenerator, ArrivalProcess, ArrivalsSpec, BurstsSpec};
pub use day::{DailyVariation, DaySpec};
pub use hedge::Hedge;
pub use home_keys::{HomeFraction, HomeKeys, KeyFraction};
pub use keys::Keys;
pub use mix::{Mix, MixSpec, OpKind};
pub use peak::Peak;
pub use popularity::{Popularity, PopularitySpec};
pub use pulses::Pulses;
pub use shuffle::Shuffle;
pub use trace::{
    AccessLine, BadRow, CLOUDFRONT_FIELDS, CLOUDFRONT_VERSION, CloudflareLine, CompactReader,
    CompactRows, MANY_ROWS, ReplayedRow, RowBlock, TraceKeys, TraceReader, TraceRow, TraceRows,
    TraceSpec, TraceText, operation_kind, parse_date_time,
};
