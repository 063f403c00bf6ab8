//! Traces: recorded operations, one per row of a CSV file or line of a CDN's log. The text is never
//! held in memory as a whole. Trials replay the rows in a compact form, or read the file again if it
//! has too many.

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
