//! Traces a stale value from the replicas through the cache tiers to the reader, adding narrative
//! steps along the way.

use std::cmp::Reverse;
use std::ops::Range;

use itertools::Itertools;

use edgelag_base::Time;
use edgelag_report::charts::Tone;
use edgelag_report::charts::narrative::Arrow;
use edgelag_report::text::format::capitalized;
use edgelag_sim::Tier;
use edgelag_sim::oracle::{Cause, LossCause, ResponseSource};

use super::words::{format_duration, new_label, old_label, old_value, with_key};
use super::{LaneLevel, Narrative};
use crate::analysis::{
    CacheEntry, HeldVersion, NodeId, ReadHistory, RedirectionReason, RemovalReason,
};

/// The maximum number of responding replicas to show from a read quorum.
const MAX_REPLICAS: usize = 3;

pub(super) struct StaleValue<'a> {
    facts: &'a ReadHistory,
    /// The key name to append to lane names. Set only if the narrative involves two keys.
    key: Option<&'a str>,
}

/// Why the purge sent for the missed write didn't prevent the stale read.
#[derive(Clone, Copy)]
enum PurgeFault {
    Lost,
    /// The purge raced with the cache fill and arrived first, at the given time.
    Early(Time),
    Late,
}

impl<'a> StaleValue<'a> {
    pub(super) fn new(facts: &'a ReadHistory, key: Option<&'a str>) -> StaleValue<'a> {
        StaleValue { facts, key }
    }

    /// Describes the root cause as a clause that completes "Reads are stale because ...".
    pub(super) fn cause(&self) -> &'static str {
        let cause = self.facts.cause;
        let blamed_tier = Tier::ALL
            .into_iter()
            .find(|&tier| Cause::from_tier(tier) == cause);
        match (blamed_tier.and_then(|tier| self.purge_fault(tier)), cause) {
            (Some(PurgeFault::Lost), _) => "a purge is lost",
            (Some(PurgeFault::Early(_)), _) => "the old value arrives after the purge",
            (Some(PurgeFault::Late), _) => "the purge is still on its way",
            (None, Cause::LocalCache) => "a local cache still has the old value",
            (None, Cause::EdgeCache) => "an edge cache still has the old value",
            (None, Cause::UpperCache) => "an upper cache still has the old value",
            (None, Cause::NegativeEntry) => "a cache still has \"not found\"",
            (None, Cause::Revalidating) => "a cache responds first and refreshes later",
            (None, Cause::StaleIfError) => "a cache can't refresh its expired entry",
            (None, Cause::Coalesced) => "a read joins a fetch from before the write",
            (None, Cause::ReplicaBehind) if self.regression().is_some() => {
                "a replica goes back to the old value"
            }
            (None, Cause::ReplicaBehind) => "a replica lags behind",
            (None, Cause::LostWrite) => "a failure destroys the write",
            (None, Cause::ChangeStream) => "the change feed lags behind",
            (None, Cause::Promotion) => "a failover loses the write",
            (None, Cause::WrongClock) => "a wrong clock gave the old value a later timestamp",
            (None, Cause::Overwritten) => "an older change replaces the new value",
            (None, Cause::PastRead) => "reads use an old snapshot",
        }
    }

    /// Adds replica and cache lanes below `store`, and returns the lane that served the read.
    pub(super) fn add_path(&self, narrative: &mut Narrative, store: usize) -> usize {
        let facts = self.facts;
        let (fetched_at, committed_at) = (facts.response.read_at, facts.missed.committed_at);
        let entries = facts.value_path.entries().collect_vec();

        // Omit the replicas if they were read before the missed write committed. Their lanes would
        // just duplicate the store lane.
        let mut source = store;
        if fetched_at >= committed_at {
            source = self.add_replicas(narrative).unwrap_or(store);
        } else if entries
            .first()
            .is_none_or(|(_, entry)| entry.held.since > committed_at)
        {
            let text = format!("returns {} to an earlier request", old_value(&facts.read));
            narrative.add_step(store, fetched_at, Tone::Old, text);
        }

        for (position, &(tier, entry)) in entries.iter().enumerate() {
            let is_last = position + 1 == entries.len();
            source = self.add_cache(narrative, tier, entry, source, is_last);
        }
        source
    }

    /// Adds a step for each failover or hedged request that redirected the read.
    pub(super) fn add_redirections(&self, narrative: &mut Narrative, reader: usize) {
        for redirection in &self.facts.served.redirections {
            let action = match redirection.reason {
                RedirectionReason::Hedged => "hedges the read to",
                RedirectionReason::Down { .. } => "fails over to",
            };
            let text = format!("{action} {}", narrative.city(redirection.to));
            narrative.add_step(reader, redirection.sent, Tone::Neutral, text);
        }
    }

    /// Adds lanes for the replicas that lost or hadn't applied the write, and returns the last
    /// responder's lane.
    fn add_replicas(&self, narrative: &mut Narrative) -> Option<usize> {
        let facts = self.facts;
        if let Some((replica, [before, after])) = self.regression() {
            let text = match before.removal {
                Some(RemovalReason::RolledBack(LossCause::Disk)) => {
                    "loses the write to a disk failure"
                }
                Some(RemovalReason::RolledBack(LossCause::Promotion)) => {
                    "drops the write after a failover"
                }
                Some(RemovalReason::RolledBack(LossCause::Wipe)) => {
                    "copies a primary that restarted empty"
                }
                _ if before.version.is_absent() => "goes back to the deleted value",
                _ => "goes back to an older write",
            };
            let lane = self.lane(narrative, replica);
            let mut outages = facts.timeline.nodes[&replica].outages.iter();
            if let Some(outage) =
                outages.find(|outage| (before.since..after.since).contains(&outage.start))
            {
                narrative.add_step(lane, outage.start, Tone::Neutral, "goes down");
            }
            narrative.add_step(lane, after.since, Tone::Old, text);
        }

        let mut promotions = facts.timeline.promotions.iter();
        if let Some(promotion) =
            promotions.rfind(|promotion| promotion.at <= facts.response.read_at)
            && (facts.cause == Cause::Promotion || promotion.at > facts.missed.record.started_at)
        {
            let lane = self.lane(narrative, promotion.primary);
            narrative.add_step(lane, promotion.at, Tone::Neutral, "becomes the primary");
        }

        let mut last = None;
        for (replica, read_at) in self.responders().into_iter().take(MAX_REPLICAS) {
            let lane = self.lane(narrative, replica);
            if facts.missed.unreachable.contains(&replica.location) {
                narrative.add_step(
                    lane,
                    facts.missed.committed_at,
                    Tone::Old,
                    "misses the write in a network fault",
                );
            }
            let mut received = facts.timeline.nodes[&replica].received.iter();
            if let Some(&(_, at)) =
                received.find(|(version, _)| *version == facts.missed.record.version())
                && at <= read_at
                && facts.cause == Cause::ReplicaBehind
            {
                narrative.add_step(
                    lane,
                    at,
                    Tone::Neutral,
                    "logs the write without applying it",
                );
            }
            narrative.add_step(
                lane,
                read_at,
                Tone::Old,
                format!("returns {}", old_value(&facts.read)),
            );

            // If the write was lost, don't show the replica catching up. That takes another write,
            // which may come hours later and would stretch the time axis.
            let next = facts
                .new_values_at(replica)
                .find(|held| held.until > read_at);
            if let Some(next) = next
                && next.since >= read_at
                && !facts.cause.is_loss()
            {
                let is_missed_write =
                    next.version.number() == facts.missed.record.version().number();
                let text = if is_missed_write {
                    "catches up"
                } else {
                    "receives a later write"
                };
                narrative.add_step(lane, next.since, Tone::New, text);
            }
            last = Some(lane);
        }
        last
    }

    /// Returns the replicas that served the stale value, with their read times. The list is empty
    /// if write-through filled the cache.
    fn responders(&self) -> Vec<(NodeId, Time)> {
        let path = &self.facts.value_path;
        let replicas = self.facts.replicas.iter().copied();

        // If no replica responses were recorded, the coordinator read its local copy.
        if path.responses.is_empty()
            && let Some(reply) = path.reply
        {
            let coordinator = replicas
                .clone()
                .find(|replica| replica.location == reply.at);
            return Vec::from_iter(coordinator.zip(Some(self.facts.response.read_at)));
        }

        // Ignore responses that carry the new value. They can arrive at the same timestamp as the
        // coordinator's reply, but too late to affect it.
        path.responses
            .iter()
            .filter(|response| !self.facts.reflects_missed_write(response.version))
            .unique_by(|response| response.replica)
            .filter_map(|response| {
                replicas
                    .clone()
                    .find(|replica| replica.number == response.replica.0)
                    .zip(Some(response.read_at))
            })
            .collect()
    }

    /// Finds the most recent rollback to an older version among the replicas involved in the stale
    /// read. Returns the replica and its versions before and after the rollback.
    fn regression(&self) -> Option<(NodeId, &'a [HeldVersion; 2])> {
        let facts = self.facts;
        let suspects = if facts.cause.is_loss() {
            facts.replicas.clone()
        } else {
            self.responders()
                .into_iter()
                .map(|(replica, _)| replica)
                .collect()
        };
        suspects
            .into_iter()
            .filter_map(|replica| Some((replica, facts.last_rollback_at(replica)?)))
            .max_by_key(|(_, [_, after])| after.since)
    }

    /// Adds a cache that was filled with the old value from `source`, and returns the cache's lane.
    fn add_cache(
        &self,
        narrative: &mut Narrative,
        tier: Tier,
        entry: CacheEntry,
        source: usize,
        is_last: bool,
    ) -> usize {
        let facts = self.facts;
        let held = entry.held;
        let lane = self.lane(narrative, entry.cache);

        match self.purge_fault(tier) {
            Some(PurgeFault::Lost) => {
                narrative.add_step(
                    lane,
                    facts.missed.committed_at,
                    Tone::Neutral,
                    "never gets the purge",
                );
            }
            Some(PurgeFault::Early(at)) => {
                narrative.add_step(lane, at, Tone::Neutral, "is purged too early");
            }
            Some(PurgeFault::Late) | None => {}
        }
        let text = format!("stores {}", old_value(&facts.read));
        narrative.add_step(lane, held.since, Tone::Old, text).arrow = Some(Arrow::From(source));

        let valid_until = held.valid_until();
        let served_at = if is_last {
            facts.served.arrived.max(facts.read.started_at)
        } else {
            facts.response.relayed_at
        };
        let event = match held.removal {
            _ if held.expires <= held.until => "reaches its TTL",
            Some(RemovalReason::Purged) => "is purged",
            Some(RemovalReason::Evicted) => "evicts the entry",
            Some(RemovalReason::Outage) => "is emptied by an outage",
            _ => "replaces the entry",
        };

        let was_expired = facts.response.past_ttl
            || matches!(
                facts.source,
                ResponseSource::Revalidating | ResponseSource::StaleIfError
            );
        let config = narrative.case.namespaces[facts.read.namespace].tier(tier);
        if config.is_some_and(|config| config.sliding_ttl.is_some()) && held.expires <= held.until {
            // Reads extend a sliding TTL, and the trace doesn't record the new expiration time.
            self.add_old_period(narrative, lane, valid_until..served_at);
        } else if valid_until < served_at && was_expired {
            narrative.add_step(
                lane,
                valid_until,
                Tone::Old,
                format!("{event}, but keeps serving the value"),
            );
            narrative.add_period(lane, valid_until..served_at, Tone::Old, "expired");
        } else if is_last && valid_until != Time::NEVER {
            narrative.add_step(lane, valid_until, Tone::Neutral, event);
        }
        lane
    }

    /// Classifies why the missed write's purge failed at `tier`. Returns `None` if the purge worked
    /// or was never sent.
    fn purge_fault(&self, tier: Tier) -> Option<PurgeFault> {
        let facts = self.facts;
        let stored_at = facts.value_path.entry(tier)?.held.since;
        let &(_, arrives_at) = facts
            .missed
            .purges
            .iter()
            .find(|&&(purged_tier, _)| purged_tier == tier)?;

        match arrives_at {
            None => Some(PurgeFault::Lost),
            Some(at) if at <= stored_at => Some(PurgeFault::Early(at)),
            Some(at) if at >= facts.read.started_at => Some(PurgeFault::Late),
            Some(_) => None,
        }
    }

    /// Returns the lane for `node`, populating it from the timeline on first use.
    fn lane(&self, narrative: &mut Narrative, node: NodeId) -> usize {
        let facts = self.facts;
        let is_colocated = facts
            .replicas
            .iter()
            .any(|other| other.location == node.location && *other != node);
        let (level, role) = match node.tier {
            Some(tier) => (
                LaneLevel::Cache(Reverse(tier)),
                format!("{} cache", capitalized(tier.name())),
            ),
            None if is_colocated => (LaneLevel::Replica, format!("Replica {}", node.number + 1)),
            None => (LaneLevel::Replica, "Replica".to_owned()),
        };
        let name = format!("{role} in {}", narrative.city(node.location));
        let lane = narrative.lane(level, with_key(&name, self.key));
        if !narrative.lanes[lane].periods.is_empty() {
            return lane;
        }

        // Merge contiguous versions, since the narrative only distinguishes old from new.
        let history = &facts.timeline.nodes[&node];
        let is_new = |held: &HeldVersion| facts.reflects_missed_write(held.version);
        for run in history
            .versions
            .chunk_by(|a, b| is_new(a) == is_new(b) && a.valid_until() == b.since)
        {
            let times = run[0].since..run[run.len() - 1].valid_until();
            if is_new(&run[0]) {
                narrative.add_period(lane, times, Tone::New, new_label(&facts.missed.record));
            } else {
                self.add_old_period(narrative, lane, times);
            }
        }
        for outage in &history.outages {
            narrative.overlay_failure(lane, outage.clone(), "down");
        }
        lane
    }

    /// Adds a period during which `lane` holds the old value. The part after the missed write
    /// commits is marked stale.
    fn add_old_period(&self, narrative: &mut Narrative, lane: usize, times: Range<Time>) {
        let committed_at = self.facts.missed.committed_at;
        narrative.add_period(
            lane,
            times.start..times.end.min(committed_at),
            Tone::Old,
            old_label(&self.facts.read),
        );

        let stale = times.start.max(committed_at)..times.end;
        let label = match stale.end {
            Time::NEVER => "stale".to_owned(),
            end => format!("stale for {}", format_duration(end.since(stale.start))),
        };
        narrative
            .add_period(lane, stale, Tone::Old, &label)
            .is_stale = true;
    }
}
