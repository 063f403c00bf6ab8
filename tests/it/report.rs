//! Tests for the HTML report and its charts. See `tests/browser/report/` for the in-browser tests.

pub(crate) mod page;
mod visuals;
