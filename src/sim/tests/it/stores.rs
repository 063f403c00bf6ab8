//! Replicated stores as they behave: failover, lag, positions in the log and routing. Each test
//! derives the value that it expects.

mod deployments;
mod failover;
mod lag;
mod per_key;
mod positions;
mod regions;
mod routing;
mod split_brain;
mod storing;
