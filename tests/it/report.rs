//! The report page and its charts. `tests/browser/report/` tests the page in a browser.

pub(crate) mod page;
mod visuals;
