//! Traces: recorded operations, one per row of a CSV file. The text is never held in memory as a
//! whole. Trials replay the rows in a compact form, or read the file again if it has too many.

mod column;
mod compact;
mod date_time;
mod header;
mod keys;
mod lines;
mod reader;
mod row_block;
mod rows;
mod spec;
mod text;

pub use column::Column;
pub use compact::{CompactReader, CompactRows, MANY_ROWS, ReplayedRow};
pub use date_time::date_time;
pub use keys::TraceKeys;
pub use reader::{TraceReader, operation_kind};
pub use row_block::RowBlock;
pub use rows::{BadRow, TraceRow, TraceRows};
pub use spec::{ColumnsSpec, TimeUnit, TraceSpec};
pub use text::Text as TraceText;
