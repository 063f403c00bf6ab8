//! HTTP helpers shared by all routes: request parsing, session lookup, and response building.

pub(crate) mod body;
pub(crate) mod rejection;
pub(crate) mod request;
pub(crate) mod response;
pub(crate) mod server;
