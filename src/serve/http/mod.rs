//! What all paths of the server share: reading requests, finding their session, and responding.

pub(crate) mod body;
pub(crate) mod rejection;
pub(crate) mod request;
pub(crate) mod response;
pub(crate) mod server;
