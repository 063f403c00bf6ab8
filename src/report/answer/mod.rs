//! Sentences and tables for people, in the terminal, in Markdown, in JUnit XML and on the page.

mod beyond_limits;
pub(crate) mod comparison;
pub(crate) mod cost;
pub(crate) mod details;
pub(crate) mod goals;
pub(crate) mod junit;
pub(crate) mod live_metrics;
pub(crate) mod markdown;
pub(crate) mod overview;
pub(crate) mod parts;
mod read_backs;
mod recovery;
mod server_load;
mod uncertainty;
pub(crate) mod verdict;
mod visibility_note;
