//! Reads traces of recorded operations from CSV files and HTTP logs.
//!
//! A trace may not fit in memory, so its text is always streamed. Trials replay a compact copy of
//! the rows, or reread the file if even that copy would be too large.

mod compact;
mod date_time;
mod header;
mod http_log;
mod keys;
mod lines;
mod log_formats;
mod reader;
mod rows;
mod spec;
mod text;
mod time_unit;

pub use compact::{CompactReader, CompactRows, MANY_ROWS, ReplayedRow};
pub use date_time::parse_date_time;
pub use keys::{RowBlock, TraceKeys};
pub use lines::BadRow;
pub use log_formats::{AccessLine, CLOUDFRONT_FIELDS, CLOUDFRONT_VERSION, CloudflareLine};
pub use reader::{TraceReader, operation_kind};
pub use rows::{TraceRow, TraceRows};
pub use spec::TraceSpec;
pub use text::TraceText;
