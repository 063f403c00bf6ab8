//! Parsers for HdrHistogram output: <https://github.com/HdrHistogram/HdrHistogram>.

mod encoding;
pub(super) mod log;
pub(super) mod percentiles;
