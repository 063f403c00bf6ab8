//! The protocols of Workers KV, with its limits and the texts of its errors.

pub(crate) mod binding;
mod limits;
mod miniflare;
mod namespace;
pub(crate) mod rest_api;
pub(crate) mod workerd_config;
