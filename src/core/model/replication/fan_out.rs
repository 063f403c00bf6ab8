//! Propagation of writes from one replica to its followers.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use super::context::PolicyContext;
use super::effect::{Delivery, Effect, Message, Participant};
use super::exchange::Exchange;
use super::replicas::{ConfigError, Placement};
use crate::base::{ReplicaIx, Span};
use crate::dist::Dist;

/// How writes reach the followers.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum FanOut {
    /// Each write separately; writes can overtake each other.
    #[default]
    PerKey,
    /// In log order.
    Log,
    /// Snapshots at this interval: all new writes travel together, to all followers at the same
    /// time.
    Snapshot(Span),
    /// Each follower polls for new writes at this interval. The model counts a poll as sent when it
    /// arrives.
    Pull(Span),
    /// Along a tree by distance: the source sends to this many nearest followers, and each of them
    /// forwards to as many others. In log order.
    Tree(u16),
}

impl FanOut {
    /// The interval between transfers; 0 if each write is sent immediately.
    pub(super) const fn period(self) -> Span {
        match self {
            FanOut::Snapshot(every) | FanOut::Pull(every) => every,
            FanOut::PerKey | FanOut::Log | FanOut::Tree(_) => Span::ZERO,
        }
    }

    /// Whether writes reach each follower in the order in which they were sent.
    pub(super) const fn keeps_order(self) -> bool {
        matches!(self, FanOut::Log | FanOut::Tree(_))
    }

    /// Checks its values, and that `lag` has an effect.
    pub(super) fn check(self, lag: Option<&Dist<Span>>) -> Result<(), ConfigError> {
        let (field, problem) = match self {
            FanOut::Snapshot(Span::ZERO) => {
                ("fan_out", "the snapshot interval must be longer than 0s")
            }
            FanOut::Pull(Span::ZERO) => ("fan_out", "the pull interval must be longer than 0s"),
            FanOut::Tree(0) => ("fan_out", "`tree` is 0; it must be 1 or more"),
            FanOut::Snapshot(_) | FanOut::Pull(_) if lag.is_some() => (
                "lag",
                "`lag` has no effect with this `fan_out`, because writes travel together; remove `lag`",
            ),
            _ => return Ok(()),
        };
        Err(ConfigError::new(field, problem))
    }

    /// Sends the exchange's version from the coordinator's replica to its followers.
    pub(super) fn send(
        self,
        from: ReplicaIx,
        lag: Option<&Dist<Span>>,
        exchange: &Exchange,
        context: &mut PolicyContext,
    ) {
        let PolicyContext {
            placement,
            now,
            rng_stream,
            effects,
            ..
        } = context;
        let lag = |replica| self::lag(lag, exchange, replica);
        let send = |to, extra_delay, delivery| {
            let message = Message::Store;
            Effect::Send {
                from: Participant::Coordinator,
                to: Participant::Replica(to),
                message,
                extra_delay,
                delivery,
            }
        };
        let others = placement.replicas().filter(|&replica| replica != from);
        match self {
            FanOut::PerKey => {
                effects.extend(others.map(|to| send(to, lag(to), Delivery::Independent)));
            }
            FanOut::Log => effects.extend(others.map(|to| send(to, lag(to), Delivery::InOrder))),
            FanOut::Snapshot(every) => {
                let (tick, extra_delay) = now.next_period(every);
                let delivery = Delivery::Batched(tick as u32);
                effects.extend(others.map(|to| send(to, extra_delay, delivery)));
            }
            FanOut::Pull(every) => effects.extend(others.map(|to| {
                let phase = rng_stream
                    .named("pull")
                    .substream(u64::from(to.0))
                    .rng()
                    .random_range(0..every.as_nanos());
                let (tick, extra_delay) = now.before(Span::from_nanos(phase)).next_period(every);
                send(to, extra_delay, Delivery::Batched((tick + 1) as u32))
            })),
            FanOut::Tree(_) => {
                effects.extend(
                    self.children(from, from, placement)
                        .map(|to| send(to, lag(to), Delivery::InOrder)),
                );
            }
        }
    }

    /// Forwards a received version to the replicas below this one in the tree.
    pub(super) fn forward(
        self,
        root: ReplicaIx,
        replica: ReplicaIx,
        lag: Option<&Dist<Span>>,
        exchange: &Exchange,
        context: &mut PolicyContext,
    ) {
        let FanOut::Tree(_) = self else { return };
        let send = |to| Effect::Send {
            from: Participant::Replica(replica),
            to: Participant::Replica(to),
            message: Message::Store,
            extra_delay: self::lag(lag, exchange, to),
            delivery: Delivery::InOrder,
        };
        context
            .effects
            .extend(self.children(root, replica, context.placement).map(send));
    }

    /// The children of a replica in the tree. The replicas are sorted by distance from the root;
    /// the children of the k-th are the (k f + 1)-th to the (k f + f)-th.
    fn children(
        self,
        root: ReplicaIx,
        replica: ReplicaIx,
        placement: &Placement,
    ) -> impl Iterator<Item = ReplicaIx> {
        let mut order = vec![root];
        if let FanOut::Tree(_) = self {
            let nearest = &placement.nearest[placement.at[root].index()];
            order.extend(nearest.iter().copied().filter(|&other| other != root));
        }
        let width = if let FanOut::Tree(width) = self {
            usize::from(width)
        } else {
            0
        };
        let position = order
            .iter()
            .position(|&other| other == replica)
            .unwrap_or(order.len());
        order.into_iter().skip(position * width + 1).take(width)
    }
}

/// Draws the additional delay of a write to a replica.
pub(super) fn lag(lag: Option<&Dist<Span>>, exchange: &Exchange, replica: ReplicaIx) -> Span {
    lag.map_or(Span::ZERO, |lag| {
        lag.first_of(
            exchange
                .rng_stream
                .named("lag")
                .substream(u64::from(replica.0)),
        )
    })
}
