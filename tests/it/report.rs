//! The report page and its charts. `tests/browser/report/` tests the page in a browser.

mod illustrations;
pub(crate) mod page;
