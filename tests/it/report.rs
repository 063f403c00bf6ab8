//! The report page and its charts. `tests/browser/report/` tests the page in a browser.

mod charts;
mod illustrations;
pub(crate) mod page;
pub(crate) mod pictures;
