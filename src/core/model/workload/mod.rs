//! Client workloads: arrivals, keys and operation types.

mod arrivals;
mod daily_arrivals;
mod day;
mod hedge;
mod home_keys;
mod inverse_approx;
mod keys;
mod mix;
mod popularity;
mod process;
mod pulses;
mod shuffle;
mod trace;
mod zipf;

pub use arrivals::{Arrivals, ArrivalsSpec, BurstsSpec};
pub use day::{DailyVariation, DaySpec};
pub use hedge::Hedge;
pub use home_keys::{HomeKeys, KeyShare};
pub use keys::{Keys, KeysSpec};
pub use mix::{Mix, MixSpec, OpKind, Ycsb};
pub use popularity::{Popularity, PopularitySpec};
pub use process::ArrivalProcess;
pub use pulses::Pulses;
pub use shuffle::Shuffle;
pub use trace::{
    BadRow, Column, ColumnsSpec, CompactReader, CompactRows, MANY_ROWS, ReplayedRow, Row, RowBlock,
    Rows, TimeUnit, TraceKeys, TraceReader, TraceSpec, TraceText, date_time, operation_kind,
};
