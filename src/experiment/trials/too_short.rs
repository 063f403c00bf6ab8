//! What a scenario allows, but its trials may have been too short to show. The longest time that
//! they did show is then only a lower bound.

use edgelag_base::{LocationIx, Probability, Span};
use edgelag_model::cache::{Tier, TierSpec};
use edgelag_model::case::{Case, Namespace};

/// A time is clearly longer than another if it exceeds it by this factor.
const CLEARLY_LONGER: f64 = 1.2;

/// A cache gets its old value before the write commits, so a part of the TTL never counts. This is
/// more than a commit usually takes.
pub(crate) const TIME_TO_COMMIT: Span = Span::from_nanos(1_000_000_000);

pub(super) fn is_clearly_longer(nanos: u64, other: u64) -> bool {
    nanos as f64 > CLEARLY_LONGER * other as f64
}

/// Whether a fault continues after the end of the trial, and began too late to cause a longer time
/// than `longest`. The trials cannot tell whether it would.
pub(crate) fn has_unfinished_fault(case: &Case, longest: Span) -> bool {
    case.faults.iter().any(|fault| {
        let Some(period) = fault.schedule.fixed_period() else {
            return false;
        };

        let simulated = case.duration.since(period.start);
        period.contains(&case.duration)
            && !is_clearly_longer(simulated.as_nanos(), longest.as_nanos())
    })
}

/// Whether a cache of `reader` may keep an old value for clearly longer than `longest`. With many
/// keys or few lost purges, it can happen that no write of the trials meets such an entry.
pub(super) fn has_longer_ttl(
    case: &Case,
    namespace: &Namespace,
    reader: LocationIx,
    longest: Span,
) -> bool {
    let ttl = TtlStaleness::of(case, namespace, reader).of_one_tier;
    is_clearly_longer(ttl.as_nanos(), (longest + TIME_TO_COMMIT).as_nanos())
}

/// For how long the TTLs of its caches let a reader get an old value.
#[derive(Clone, Copy, Debug)]
pub(crate) struct TtlStaleness {
    /// If a write meets a new entry, as it does sooner or later.
    pub(crate) of_one_tier: Span,
    /// If, in addition, each tier fetches the value just before it expires in the tier behind.
    pub(crate) of_all_tiers: Span,
}

impl TtlStaleness {
    pub(crate) fn of(case: &Case, namespace: &Namespace, reader: LocationIx) -> TtlStaleness {
        let mut of_one_tier = Span::ZERO;
        let mut of_all_tiers = Span::ZERO;
        let mut is_refreshed_with_front = false;

        for tier in [Tier::Upper, Tier::Edge, Tier::Local] {
            let Some(rules) = namespace.tier(tier) else {
                continue;
            };
            let stores_nothing = tier == Tier::Edge
                && namespace
                    .limited_caches(tier, reader)
                    .is_some_and(|caches| caches.entries == 0.0);
            if stores_nothing || is_always_written_through(case, namespace, rules, reader) {
                continue;
            }

            let lifetimes = rules.lifetimes();
            let ttl = time_until_removal(rules).min(case.renewal_by_front(namespace, tier));
            of_one_tier = of_one_tier.max(ttl);
            if lifetimes.is_capped || lifetimes.counts_from_origin || is_refreshed_with_front {
                of_all_tiers = of_all_tiers.max(ttl);
            } else {
                of_all_tiers += ttl;
            }
            is_refreshed_with_front = lifetimes.is_refreshed_by_front;
        }
        TtlStaleness {
            of_one_tier,
            of_all_tiers,
        }
    }
}

/// How long an old value may wait for the end of its TTL, for a poll, or for a purge to be sent.
fn time_until_removal(tier: &TierSpec) -> Span {
    let without_purge = tier.lifetimes().mean_until_renewal();
    match &tier.purge {
        Some(purge) if !purge.may_be_lost() => purge.batch.min(without_purge),
        _ => without_purge,
    }
}

/// Whether each write stores its value in the only cache that a tier has for `reader`.
fn is_always_written_through(
    case: &Case,
    namespace: &Namespace,
    tier: &TierSpec,
    reader: LocationIx,
) -> bool {
    let is_written_elsewhere = namespace
        .populations
        .iter()
        .map(|&index| &case.populations[index])
        .any(|clients| clients.writes_per_second() > 0.0 && clients.at != [reader]);

    tier.write_through == Probability::ONE
        && tier.sub_caches == 1
        && namespace.change_stream.is_none()
        && !is_written_elsewhere
}
