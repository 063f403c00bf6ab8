//! Tests failover, replication lag, log positions, and routing against hand-derived values.

mod deployments;
mod failover;
mod lag;
mod per_key;
mod positions;
mod regions;
mod routing;
mod split_brain;
mod storing;
