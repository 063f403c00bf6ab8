//! Bounded staleness: limits how far a replica that answers a read may lag.

use schemars::JsonSchema;
use serde::Deserialize;

use super::context::PolicyContext;
use super::effect::Effect;
use super::exchange::Exchange;
use crate::base::{KeyId, ReplicaIx, Span, Version};

/// Maximum staleness of reads at followers, relative to the leader or primary and for each key. Set
/// at least one of `versions` and `age`.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct Bounds {
    /// Maximum number of versions behind, 1 or more.
    pub versions: Option<u32>,
    /// Maximum age of staleness, above 0s.
    pub age: Option<Span>,
    /// Who waits if a follower exceeds the bounds; by default nobody, because the leader answers.
    #[serde(default)]
    pub waits: WhoWaits,
}

/// Who waits if a follower exceeds the bounds.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum WhoWaits {
    /// Nobody: the client asks the leader instead, as with Consul, YugabyteDB, MongoDB and
    /// CockroachDB.
    #[default]
    Nobody,
    /// The reader, until the follower has caught up.
    Reader,
    /// The reader and the next writer of the key, so that readers rarely wait.
    Writer,
}

impl Bounds {
    /// The error in the bounds, if any.
    pub(super) fn problem(self) -> Option<&'static str> {
        match (self.versions, self.age) {
            (None, None) => Some("the bounds have no limit: set `versions`, `age` or both"),
            (Some(0), _) => Some(
                "`versions` must be 1 or more; for current reads, use `read_from = \"primary\"` instead",
            ),
            (_, Some(Span::ZERO)) => Some(
                "`age` must be longer than 0s; for current reads, use `read_from = \"primary\"` instead",
            ),
            _ => None,
        }
    }

    pub(super) fn throttles_writers(self) -> bool {
        self.waits == WhoWaits::Writer
    }

    /// Whether the bounds depend on earlier states.
    pub(super) fn needs_history(self) -> bool {
        self.age.is_some()
    }

    /// The version that a replica must reach before it can answer a read now; `None` if it is
    /// within the bounds.
    fn missing_version(
        self,
        replica: ReplicaIx,
        primary: ReplicaIx,
        key: KeyId,
        context: &PolicyContext,
    ) -> Option<Version> {
        let newest = context.replicas.version_at(primary, key, context.now);
        let required = self.required_version(newest, key, context);
        Some(required)
            .filter(|&required| context.replicas.version_at(replica, key, context.now) < required)
    }

    /// The version that a replica must reach before `next` can be written within the bounds.
    pub(super) fn missing_version_before(
        self,
        next: Version,
        replica: ReplicaIx,
        key: KeyId,
        context: &PolicyContext,
    ) -> Option<Version> {
        let required = self.required_version(next, key, context);
        Some(required).filter(|&required| {
            required < next && context.replicas.version_at(replica, key, context.now) < required
        })
    }

    fn required_version(self, newest: Version, key: KeyId, context: &PolicyContext) -> Version {
        let by_versions = self
            .versions
            .map(|versions| Version::new(newest.number().saturating_sub(versions), false));
        let by_age = self
            .age
            .map(|age| context.replicas.newest_at(key, context.now.before(age)));
        by_versions.max(by_age).unwrap_or(newest)
    }
}

/// Answers a read from the version of a replica if that is within the bounds. Otherwise the leader
/// answers, or the read waits.
pub(super) fn read(
    bounds: Option<Bounds>,
    (replica, leader): (ReplicaIx, ReplicaIx),
    exchange: &Exchange,
    context: &mut PolicyContext,
) {
    let missing = bounds.and_then(|bounds| {
        Some((
            bounds.waits,
            bounds.missing_version(replica, leader, exchange.key, context)?,
        ))
    });
    match missing {
        None => context.reply_stored(replica, exchange.key),
        Some((WhoWaits::Nobody, _)) if exchange.coordinator != context.placement.at[leader] => {
            context.effects.push(Effect::Redirect { to: leader });
        }
        Some((_, version)) => context
            .effects
            .push(Effect::AwaitVersion { replica, version }),
    }
}
