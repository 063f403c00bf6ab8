//! The lane of a cache that passed the old value on, and its steps.

use edgelag_base::{LocationIx, Time};
use edgelag_report::charts::Tone;
use edgelag_report::text::format::capitalized;
use edgelag_sim::oracle::{Cause, ResponseSource};
use edgelag_sim::{StepKind, Tier};

use super::draft::Draft;
use super::sheet::duration;
use crate::render::read_context::ReadContext;

/// A cache with its entry of the old value.
pub(super) struct Cache {
    tier: Tier,
    sub: u16,
    at: LocationIx,
    stored: Time,
    expires: Time,
    /// When it served the entry although that was no longer valid.
    served_expired: Option<Time>,
}

/// Why the purge of the missed write did not prevent the stale read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum PurgeFault {
    Lost,
    /// It arrived before the old value.
    Early,
    Late,
}

/// What ends the validity of an entry.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Ending {
    Expiry,
    Purge,
    Refresh,
    Eviction,
    Outage,
}

impl Cache {
    /// From the replicas to the reader.
    pub(super) fn on_the_way(context: &ReadContext) -> Vec<Cache> {
        let facts = context.facts;
        let path = &facts.value_path;
        let first = context.namespace().first_tier();

        let upper_had_expired = facts.snapshot.past_ttl || path.upper_failed;
        let first_had_expired = matches!(
            facts.source,
            ResponseSource::Revalidating | ResponseSource::StaleIfError
        );

        let mut caches = Vec::new();
        for (tier, entry) in path.entries() {
            let served_expired = if tier == Tier::Upper {
                upper_had_expired.then_some(facts.snapshot.relayed_at)
            } else if tier == first && first_had_expired {
                Some(facts.served.left)
            } else {
                None
            };

            caches.push(Cache {
                tier,
                sub: entry.sub,
                at: entry.at,
                stored: entry.since,
                expires: entry.expires,
                served_expired,
            });
        }
        caches
    }

    /// The cause of the stale reads for which a valid entry of this cache is to blame.
    pub(super) fn cause(&self) -> Cause {
        Cause::from_tier(self.tier)
    }

    fn kind(&self) -> &'static str {
        match self.tier {
            Tier::Upper => "upper cache",
            Tier::Edge => "edge cache",
            Tier::Local => "local cache",
        }
    }

    /// `None` if the missed write sent no purge to this cache, or if the purge did all it could.
    pub(super) fn purge_fault(&self, context: &ReadContext) -> Option<PurgeFault> {
        let facts = context.facts;
        let &(_, arrives) = facts
            .missed
            .purges
            .iter()
            .find(|&&(location, _)| location == self.at)?;

        match arrives {
            None => Some(PurgeFault::Lost),
            Some(time) if time <= self.stored => Some(PurgeFault::Early),
            Some(time) if time >= facts.read.begun => Some(PurgeFault::Late),
            Some(_) => None,
        }
    }

    /// Adds a lane for each of the caches on the way to a reader.
    pub(super) fn add_all(caches: &[Cache], draft: &mut Draft) {
        for (position, cache) in caches.iter().enumerate() {
            cache.add_to(draft, position + 1 == caches.len());
        }
    }

    /// `is_last`: whether no other cache lies between this one and the reader.
    fn add_to(&self, draft: &mut Draft, is_last: bool) {
        let context = draft.context;
        let kind = self.kind();
        let (valid_until, ending) = self.end(&context);
        let served_expired = self.served_expired.filter(|&time| time >= valid_until);
        let held_until = served_expired.unwrap_or(valid_until);

        let name = format!("{kind} in {}", draft.city(self.at));
        draft.begin_lane(capitalized(&name));
        draft.old_value(self.stored..valid_until);
        self.add_later_entries(draft, valid_until, held_until);

        let mut text = format!(
            "The {kind} stores {}, {}.",
            draft.the_old_value(),
            draft.when(self.stored)
        );
        if self.purge_fault(&context) == Some(PurgeFault::Early) {
            text += " The purge has already passed.";
        }
        draft.sheet.step(self.stored, Tone::Neutral, text);

        let matters = is_last || served_expired.is_some();
        if matters && valid_until != Time::NEVER {
            let text = self.ending_in_words(draft, valid_until, ending);
            draft.sheet.step(valid_until, Tone::Neutral, text);
        }
    }

    /// When the entry ceased to be valid, and why.
    fn end(&self, context: &ReadContext) -> (Time, Ending) {
        let steps = &context.facts.steps;
        let early = steps[steps.partition_point(|step| step.at <= self.stored)..]
            .iter()
            .take_while(|step| step.at < self.expires)
            .find_map(|step| Some((step.at, self.ending_by(&step.what)?)));
        early.unwrap_or((self.expires, Ending::Expiry))
    }

    /// Whether an event ends the entry that this cache has.
    fn ending_by(&self, event: &StepKind) -> Option<Ending> {
        let own = (self.tier, self.at, self.sub);

        match *event {
            StepKind::Filled {
                tier,
                at,
                sub,
                expires: Some(_),
                ..
            } if (tier, at, sub) == own => Some(Ending::Refresh),
            StepKind::Evicted { tier, at, sub } if (tier, at, sub) == own => Some(Ending::Eviction),
            StepKind::Dropped { tier, at } if (tier, at, self.sub) == own => Some(Ending::Purge),
            StepKind::Emptied { at } if at == self.at => Some(Ending::Outage),
            _ => None,
        }
    }

    /// The time for which the entry was served although it had expired, and the entries after it.
    fn add_later_entries(&self, draft: &mut Draft, valid_until: Time, held_until: Time) {
        let context = draft.context;
        draft
            .sheet
            .period(valid_until..held_until, Tone::Old, "expired");

        for step in context
            .facts
            .steps
            .iter()
            .filter(|step| step.at >= held_until)
        {
            if let StepKind::Filled {
                snapshot,
                expires: Some(expires),
                ..
            } = step.what
                && self.ending_by(&step.what).is_some()
            {
                let later = Cache {
                    stored: step.at,
                    expires,
                    ..*self
                };
                let times = step.at..later.end(&context).0;
                if context.facts.is_seen_by(snapshot.version) {
                    draft.new_value(times);
                    return;
                }
                draft.old_value(times);
            }
        }
    }

    fn ending_in_words(&self, draft: &Draft, time: Time, ending: Ending) -> String {
        let kind = self.kind();
        let when = draft.when(time);
        let age = duration(time.since(self.stored));

        let event = match ending {
            Ending::Expiry => format!("The entry in the {kind} expires after {age}."),
            Ending::Purge => format!("A purge reaches the {kind}, {when}."),
            Ending::Refresh => format!("The {kind} replaces its entry, {when}."),
            Ending::Eviction => format!("The {kind} evicts the entry, {when}."),
            Ending::Outage => format!("An outage empties the {kind}, {when}."),
        };
        if self.served_expired.is_none_or(|served| served < time) {
            return event;
        }

        let facts = draft.context.facts;
        let has_failed = facts.source == ResponseSource::StaleIfError
            || facts.cause == Cause::StaleIfError
            || facts.value_path.upper_failed;
        if has_failed {
            return format!("{event} The cache still serves it, because it cannot refresh it.");
        }
        format!("{event} The cache serves the entry until it is refreshed.")
    }
}
