//! Emulates the Workers KV wire protocols, including their limits and error messages.

pub(crate) mod binding;
mod limits;
mod miniflare;
mod namespace;
pub(crate) mod rest_api;
pub(crate) mod workerd_config;
