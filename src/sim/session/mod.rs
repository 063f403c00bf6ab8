//! User sessions: operation histories, session guarantee checks, and session tokens.

pub(crate) mod history;
mod inclusion;
mod preconditions;
pub(crate) mod recorder;
pub(crate) mod tokens;
pub(crate) mod users;
pub(crate) mod violations;
