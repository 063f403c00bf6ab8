//! User sessions: operation histories, session guarantee checks, and session tokens.

pub(crate) mod history;
mod inclusion;
pub(crate) mod operations;
mod preconditions;
pub(crate) mod recorder;
pub(crate) mod tokens;
pub(crate) mod users;
pub(crate) mod violations;
