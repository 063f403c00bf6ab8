//! The commands that connect a scenario with a real store.

pub(crate) mod calibrate;
pub(crate) mod probe;
pub(crate) mod validate;
