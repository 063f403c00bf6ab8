//! Lists the remedies that are worth a test in a namespace, each with the settings that apply it.

use std::collections::BTreeMap;

use itertools::Itertools;

use edgelag_base::{NamespaceIx, Probability, Span};
use edgelag_model::cache::{PurgeSpec, Tier, TierSpec};
use edgelag_model::case::{Adjustable, Namespace};
use edgelag_model::faults::FaultEffect;
use edgelag_model::replication::{
    Ack, Acknowledge, BackupMode, Bounds, ConsensusRead, FanOut, PolicyKind, PrimaryBackupSpec,
    QuorumSizes, ReadFrom, ReplicaLagSpec, ReplicaLags, ReplicationSpec,
};
use edgelag_scenario::{SingleCase, quoted};
use edgelag_sim::History;
use edgelag_sim::oracle::Cause;

use super::explanation::TrialContext;
use super::facts::ReadHistory;
use super::remedy::{Remedy, Timer};

/// A duration is tested at a tenth and at a half of its value.
const DIVISORS: [u64; 2] = [10, 2];

const SECOND: Span = Span::from_nanos(1_000_000_000);

/// A second purge has to come after a lagging replica has received the write. Lags of up to a few
/// seconds are usual.
const AFTER_LAG: Span = Span::from_nanos(5_000_000_000);

const PURGE_BY_KEY: &str = "purge={ by = \"key\" }";

/// A remedy that has not been tested yet.
pub(super) struct Candidate {
    pub(super) remedy: Remedy,
    /// Assignments, as for `--set`.
    pub(super) settings: Vec<String>,
    /// Whether the users of the system can apply it.
    pub(super) is_allowed: bool,
}

/// A stale read, as far as it decides which remedies are worth a test.
#[derive(Clone, Copy)]
pub(super) struct Symptom {
    namespace: NamespaceIx,
    /// `None` without a stale read.
    cause: Option<Cause>,
    overdue: Span,
    is_from_cache: bool,
}

impl Symptom {
    pub(super) fn of_read(read: &ReadHistory) -> Symptom {
        Symptom {
            namespace: read.read.namespace,
            cause: Some(read.cause),
            overdue: read.overdue,
            is_from_cache: read.value_path.entries().next().is_some(),
        }
    }

    /// For a namespace whose stale reads are not the problem.
    pub(super) const fn none(namespace: NamespaceIx) -> Symptom {
        Symptom {
            namespace,
            cause: None,
            overdue: Span::ZERO,
            is_from_cache: false,
        }
    }

    /// That of the most overdue read of a namespace.
    pub(super) fn of_namespace(history: &History, namespace: NamespaceIx) -> Symptom {
        let worst = history
            .records
            .iter()
            .filter(|read| read.namespace == namespace)
            .filter_map(|read| Some((read.overdue()?, read.cause()?)))
            .max_by_key(|&(overdue, _)| overdue);
        let Some((overdue, cause)) = worst else {
            return Symptom::none(namespace);
        };

        Symptom {
            namespace,
            cause: Some(cause),
            overdue,
            is_from_cache: cause != Cause::ReplicaBehind,
        }
    }
}

/// The remedies for the namespace of a stale read. Those for the part of the system that made this
/// read stale come first, because the last ones may not be tested.
pub(super) fn candidates(
    context: &TrialContext,
    history: &History,
    read: Symptom,
) -> Vec<Candidate> {
    let mut list = CandidateList::new(context, history, read);
    if read.cause.is_none() {
        // Flows can still break, if their operations fail.
        list.add_faults();
        return list.candidates;
    }

    list.add_for_cause();

    if context.case.reads_own_writes(list.namespace_index) {
        // The scenario asks about users' own writes.
        list.add_for_own_writes();
    }
    list.add_change_stream();
    if read.is_from_cache && read.cause != Some(Cause::ReplicaBehind) {
        list.add_caches();
        list.add_replication();
    } else {
        list.add_replication();
        list.add_caches();
    }
    list.add_for_own_writes();
    list.add_token(Remedy::WaitingToken, "wait");
    list.add_clocks();
    list.add_without_hedges();
    list.add_faults();

    let mut candidates = list.candidates;
    candidates.sort_by_key(|candidate| candidate.remedy.is_hypothetical());
    candidates
}

struct CandidateList<'a> {
    context: &'a TrialContext<'a>,
    scenario: &'a SingleCase,
    read: Symptom,
    namespace_index: NamespaceIx,
    namespace: &'a Namespace,
    /// The dotted key of the namespace in the scenario.
    path: String,
    /// The causes of all stale reads of the namespace in the trial.
    causes: Vec<Cause>,
    /// The 99th percentile of the ages of the reads that lagging replicas made stale, if any.
    lag: Option<Span>,
    candidates: Vec<Candidate>,
}

/// A tier of shared caches.
#[derive(Clone, Copy)]
struct CacheTier<'a> {
    /// Its key below `cache`.
    name: &'static str,
    rules: &'a TierSpec,
}

impl<'a> CandidateList<'a> {
    fn new(context: &'a TrialContext<'a>, history: &History, read: Symptom) -> Self {
        let namespace_index = read.namespace;
        let namespace = &context.case.namespaces[namespace_index];

        let mut causes = Vec::new();
        for record in &history.records {
            if record.namespace == namespace_index
                && let Some(cause) = record.cause()
                && !causes.contains(&cause)
            {
                causes.push(cause);
            }
        }

        CandidateList {
            context,
            scenario: context.single_case,
            read,
            namespace_index,
            namespace,
            path: format!("namespace.{}", quoted(&namespace.name)),
            causes,
            lag: observed_lag(history, namespace_index),
            candidates: Vec::new(),
        }
    }

    /// Adds a remedy with settings whose keys are relative to the namespace. Without settings,
    /// there is nothing to change, and nothing is added.
    fn add_all(&mut self, remedy: Remedy, settings: &[String]) {
        let settings = settings
            .iter()
            .map(|setting| format!("{}.{setting}", self.path))
            .collect();
        self.add_with_full_keys(remedy, settings);
    }

    fn add(&mut self, remedy: Remedy, setting: &str) {
        self.add_all(remedy, &[setting.to_owned()]);
    }

    fn add_with_full_keys(&mut self, remedy: Remedy, settings: Vec<String>) {
        let is_known = self.candidates.iter().any(|other| other.remedy == remedy);
        if !settings.is_empty() && !is_known {
            self.candidates.push(Candidate {
                is_allowed: remedy.is_allowed_in(self.namespace),
                remedy,
                // The steps of a flow are populations with the name of the same client.
                settings: settings.into_iter().unique().collect(),
            });
        }
    }

    /// Adds shorter values of the duration at `key`.
    fn add_shorter(&mut self, timer: Timer, key: &str, current: Span) {
        for value in shorter_values(current) {
            let setting = format!("{key}={}", toml_duration(value));
            self.add(Remedy::Shorten(timer, value), &setting);
        }
    }

    /// The value of a key below the namespace; `None` if the scenario does not set it.
    fn value_at<T: serde::de::DeserializeOwned>(&self, key: &str) -> Option<T> {
        self.scenario.read(&format!("{}.{key}", self.path))
    }

    fn toml_at(&self, key: &str) -> Option<String> {
        self.scenario.toml_at(&format!("{}.{key}", self.path))
    }

    /// The remedies for causes that nothing else cures.
    fn add_for_cause(&mut self) {
        match self.read.cause {
            Some(Cause::LostWrite | Cause::Promotion) => self.add_against_losses(),
            Some(Cause::WrongClock) => self.add_clocks(),
            Some(Cause::Overwritten) => self.add_version_check(),
            Some(Cause::PastRead) => self.add_reads_of_present(),
            _ => {}
        }
    }

    fn add_version_check(&mut self) {
        if self.value_at("source.overwrites") == Some(true) {
            self.add(Remedy::CompareVersions, "source.overwrites=false");
        }
    }

    fn add_clocks(&mut self) {
        if !self.causes.contains(&Cause::WrongClock) {
            return;
        }
        if let Some(clock) = self.toml_at("conflicts.clock") {
            let setting = format!("conflicts={{ hybrid-clock = {clock} }}");
            self.add(Remedy::HybridClock, &setting);
        }
        if !self.namespace.conflicts.uses_clocks() {
            return;
        }

        // A fault of clocks is an error if no clock orders writes.
        let mut settings = vec![format!("{}.conflicts=arrival", self.path)];
        for fault in &self.context.case.faults {
            if matches!(fault.effect, FaultEffect::Clock { .. }) {
                settings.extend(self.scenario.assignment_to_remove("fault", &fault.name));
            }
        }
        self.add_with_full_keys(Remedy::ArrivalOrder, settings);
    }

    fn add_change_stream(&mut self) {
        self.add_version_check();
        if let Some(batch) = self.value_at("source.batch") {
            self.add_shorter(Timer::ChangeBatch, "source.batch", batch);
        }
        if self.toml_at("source.lag").is_some() {
            self.add(Remedy::NoChangeLag, "source.lag={ constant = \"0s\" }");
        }
    }

    /// The usual ways to let users see their own writes.
    fn add_for_own_writes(&mut self) {
        if self.namespace.policy.initial_leader().is_some() {
            self.add_token(Remedy::Token, "primary");
            self.add_primary_after_write();
        } else {
            self.add_token(Remedy::WaitingToken, "wait");
        }
    }

    /// The time is between once and twice the lag.
    fn add_primary_after_write(&mut self) {
        let Some(lag) = self.lag else { return };
        let time = round_down(lag.as_nanos().saturating_mul(2), 1);

        let mut settings = Vec::new();
        for clients in self.context.case.clients(self.namespace_index) {
            let key = format!("client.{}.primary_after_write", quoted(&clients.name));
            let is_shorter = self.scenario.read(&key).unwrap_or(Span::ZERO) < time;
            let reads_own_write = clients.step.is_some_and(|step| {
                self.context.case.flows[step.flow].requires_own_write(step.index)
            });
            let setting = format!("{key}={}", toml_duration(time));
            if reads_own_write && is_shorter && !settings.contains(&setting) {
                settings.push(setting);
            }
        }
        self.add_with_full_keys(Remedy::PrimaryAfterWrite(time), settings);
    }

    fn add_token(&mut self, remedy: Remedy, when_behind: &str) {
        let mut clients = self.context.case.clients(self.namespace_index);
        let could_carry =
            clients.any(|clients| clients.sessions.is_some() || clients.step.is_some());
        if could_carry && self.toml_at("token").is_none() {
            self.add(remedy, &format!("token.when_behind={when_behind}"));
        }
    }

    fn add_without_hedges(&mut self) {
        let mut without_hedges = Vec::new();
        for clients in self.context.case.clients(self.namespace_index) {
            if clients.hedge.is_some() {
                let path = format!("client.{}", quoted(&clients.name));
                without_hedges.extend(self.scenario.assignment_to_remove(&path, "hedge"));
            }
        }
        self.add_with_full_keys(Remedy::NoHedge, without_hedges);
    }

    fn add_faults(&mut self) {
        for (_, fault) in self.context.case.faults_affecting(self.namespace_index) {
            if let Some(setting) = self.scenario.assignment_to_remove("fault", &fault.name) {
                self.add_with_full_keys(Remedy::NoFault(fault.name.clone()), vec![setting]);
            }
        }
    }
}

/// Caches.
impl<'a> CandidateList<'a> {
    fn add_caches(&mut self) {
        self.add_purges();
        self.add_poll_intervals();
        self.add_ttls(Tier::Local, Timer::LocalTtl);
        if !self.traces_set_ttls() {
            self.add_edge_ttls();
            if !self.tiers_share_ttl() {
                self.add_ttls(Tier::Upper, Timer::UpperTtl);
            }
        }
        self.add_cache_rules();

        if self.namespace.upper.is_some() {
            self.add_without_upper_tier();
        }
    }

    fn tier(&self, tier: Tier) -> Option<CacheTier<'a>> {
        Some(CacheTier {
            name: tier.name(),
            rules: self.namespace.tier(tier)?,
        })
    }

    fn edge(&self) -> Option<CacheTier<'a>> {
        self.tier(Tier::Edge)
    }

    fn upper(&self) -> Option<CacheTier<'a>> {
        self.tier(Tier::Upper)
    }

    fn tiers(&self) -> impl Iterator<Item = CacheTier<'a>> + use<'a> {
        Tier::ALL.map(|tier| self.tier(tier)).into_iter().flatten()
    }

    /// Adds a remedy that has the same setting in each tier to which it applies.
    fn add_to_tiers(&mut self, remedy: Remedy, setting: &str, applies: fn(&TierSpec) -> bool) {
        let settings: Vec<String> = self
            .tiers()
            .filter(|tier| applies(tier.rules))
            .map(|tier| tier.setting(setting))
            .collect();
        self.add_all(remedy, &settings);
    }

    /// Adds a remedy that changes each existing purge that has a weakness.
    fn add_to_purges(&mut self, remedy: Remedy, setting: &str, is_weak: fn(&PurgeSpec) -> bool) {
        let settings: Vec<String> = self
            .tiers()
            .filter(|tier| tier.rules.purge.as_ref().is_some_and(is_weak))
            .map(|tier| tier.setting(setting))
            .collect();
        self.add_all(remedy, &settings);
    }

    fn add_purges(&mut self) {
        let is_purged = |tier: CacheTier| tier.rules.purge.is_some();
        let mut in_front = self.tier(Tier::Local).into_iter().chain(self.edge());
        let purge = if in_front.all(is_purged) {
            Remedy::PurgeUpper
        } else {
            Remedy::Purge
        };
        self.add_to_tiers(purge, PURGE_BY_KEY, |rules| rules.purge.is_none());

        let delay = self.delay_of_second_purge();
        self.add_to_purges(
            Remedy::SecondPurge(delay),
            &format!("purge.repeat_after={}", toml_duration(delay)),
            |purge| purge.repeat_after.is_none(),
        );
        self.add_to_purges(Remedy::HardPurge, "purge.soft=false", |purge| purge.soft);
        self.add_to_purges(Remedy::PurgeLease, "purge.lease=true", |purge| !purge.lease);
        self.add_shorter_batches();
        self.add_reliable_purges();
    }

    /// Shortens the batches of all tiers together: an edge that is purged before the upper tier
    /// fetches the old value again.
    fn add_shorter_batches(&mut self) {
        let longest = self.tiers().map(CacheTier::purge_batch).max();

        for value in shorter_values(longest.unwrap_or_default()) {
            let setting = format!("purge.batch={}", toml_duration(value));
            let settings: Vec<String> = self
                .tiers()
                .filter(|tier| tier.purge_batch() > value)
                .map(|tier| tier.setting(&setting))
                .collect();
            self.add_all(Remedy::Shorten(Timer::PurgeBatch, value), &settings);
        }
    }

    /// A second purge helps once nothing behind the cache has the old value any more.
    fn delay_of_second_purge(&self) -> Span {
        let unpurged = self
            .tiers()
            .skip(1)
            .filter(|tier| tier.rules.purge.is_none());
        let longest_ttl = unpurged.map(|tier| tier.rules.lifetimes().max_fresh).max();
        if let Some(ttl) = longest_ttl.filter(|&ttl| ttl < Span::MAX) {
            return ttl + SECOND;
        }

        let upper_batch = self.upper().map_or(Span::ZERO, CacheTier::purge_batch);
        let may_lag = self.namespace.placement.count() > 1;
        upper_batch + if may_lag { AFTER_LAG } else { SECOND }
    }

    fn add_reliable_purges(&mut self) {
        let mut settings = Vec::new();
        for tier in self.tiers() {
            let Some(purge) = &tier.rules.purge else {
                continue;
            };
            if purge.may_be_lost() {
                settings.push(tier.setting("purge.loss=0"));
            }
            if purge.delay.is_some() {
                settings.push(tier.setting("purge.delay={ constant = \"0s\" }"));
            }
            if purge.batch > Span::ZERO {
                settings.push(tier.setting("purge.batch=0s"));
            }
        }
        self.add_all(Remedy::ReliablePurge, &settings);
    }

    /// Whether rows of a trace have TTLs. They replace those of the scenario, so a change of the
    /// latter would have no effect.
    fn traces_set_ttls(&self) -> bool {
        let clients = self.context.case.clients(self.namespace_index);
        clients
            .filter_map(|clients| clients.trace.as_ref())
            .any(|trace| trace.counts.with_ttl > 0)
    }

    /// Whether one setting governs the TTLs of both tiers: if they are equal, as for `--set ttl=…`,
    /// or if the customers of a service choose a TTL, but have no say about its tiers.
    fn tiers_share_ttl(&self) -> bool {
        let adjustable = self.namespace.adjustable().unwrap_or_default();
        if adjustable.contains(&Adjustable::Ttl) && !adjustable.contains(&Adjustable::Caching) {
            return true;
        }

        match (self.edge(), self.upper()) {
            (Some(edge), Some(upper)) => edge.rules.ttl.mean == upper.rules.ttl.mean,
            _ => false,
        }
    }

    fn add_edge_ttls(&mut self) {
        let Some(edge) = self.edge() else { return };
        let current = self.ttl_to_shorten(edge);
        let minimum = self.namespace.min_ttl();

        for mut ttl in shorter_values(current) {
            // If the TTL is at its minimum already, the remedy stays, to be counted as not allowed.
            if minimum < current {
                ttl = ttl.max(minimum);
            }

            let mut settings = edge.with_ttl(ttl);
            if let Some(upper) = self.upper()
                && self.tiers_share_ttl()
                && upper.rules.ttl.mean > ttl
            {
                settings.extend(upper.with_ttl(ttl));
            }
            self.add_all(Remedy::Shorten(Timer::EdgeTtl, ttl), &settings);
        }

        // Elsewhere, to do without caches is too obvious to be worth a test.
        let adjustable = self.namespace.adjustable().unwrap_or_default();
        if adjustable.contains(&Adjustable::Bypass) {
            self.add_bypass();
        }

        if self.causes.contains(&Cause::NegativeEntry)
            && let Some(current) = edge.rules.negative_ttl
        {
            self.add_shorter(Timer::NegativeTtl, "cache.edge.negative_ttl", current);
        }
    }

    fn add_ttls(&mut self, tier: Tier, timer: Timer) {
        let Some(tier) = self.tier(tier) else { return };
        for ttl in shorter_values(self.ttl_to_shorten(tier)) {
            self.add_all(Remedy::Shorten(timer, ttl), &tier.with_ttl(ttl));
        }
    }

    /// The TTL of a tier. If it has none, the time that serves as a scale for one.
    fn ttl_to_shorten(&self, tier: CacheTier) -> Span {
        let rules = tier.rules;
        if rules.lifetimes().mean_fresh < Span::MAX {
            return rules.lifetimes().mean_fresh;
        }

        let simulated = self.context.case.simulated_span();
        rules
            .refresh_every
            .or(rules.sliding_ttl)
            .unwrap_or(simulated)
    }

    fn add_poll_intervals(&mut self) {
        for tier in self.tiers() {
            if let Some(interval) = tier.rules.refresh_every {
                self.add_shorter(Timer::CachePoll, &tier.setting("refresh_every"), interval);
            }
        }
    }

    fn add_bypass(&mut self) {
        let mut settings = Vec::new();
        for tier in self.tiers() {
            settings.extend(tier.with_ttl(Span::ZERO));
            if tier.rules.stale_while_revalidate > Span::ZERO {
                settings.push(tier.setting("stale_while_revalidate=0s"));
            }
            // A read that joins an earlier fetch can still get an old value.
            if tier.rules.coalesce {
                settings.push(tier.setting("coalesce=false"));
            }
        }
        self.add_all(Remedy::BypassCaches, &settings);
    }

    /// Switches off each feature of the caches that made a read stale, and switches on what may
    /// help.
    fn add_cache_rules(&mut self) {
        if self.causes.contains(&Cause::Revalidating) {
            self.add_to_tiers(
                Remedy::NoStaleWhileRevalidate,
                "stale_while_revalidate=0s",
                |rules| rules.stale_while_revalidate > Span::ZERO,
            );
        }
        if self.causes.contains(&Cause::StaleIfError) {
            self.add_to_tiers(Remedy::NoStaleIfError, "stale_if_error=0s", |rules| {
                rules.stale_if_error > Span::ZERO
            });
        }
        if self.causes.contains(&Cause::NegativeEntry) {
            self.add_to_tiers(Remedy::NoNegative, "negative=false", |rules| rules.negative);
        }
        if self.causes.contains(&Cause::Coalesced) {
            self.add_to_tiers(Remedy::NoCoalescing, "coalesce=false", |rules| {
                rules.coalesce
            });
        }

        let Some(first) = self.tiers().next() else {
            return;
        };
        if first.rules.write_through < Probability::ONE {
            self.add(Remedy::WriteThrough, &first.setting("write_through=1"));
        }
    }

    /// A setting cannot remove a key, so this replaces the table of caches by its lower tiers.
    fn add_without_upper_tier(&mut self) {
        let cache = format!("{}.cache", self.path);
        if let Some(setting) = self.scenario.assignment_to_remove(&cache, "upper") {
            self.add_with_full_keys(Remedy::NoUpper, vec![setting]);
        }
    }
}

impl CacheTier<'_> {
    /// The time for which its purges are collected; zero without purges.
    fn purge_batch(self) -> Span {
        let purge = self.rules.purge.as_ref();
        purge.map_or(Span::ZERO, |purge| purge.batch)
    }

    /// A setting of this tier, relative to the namespace.
    fn setting(self, setting: &str) -> String {
        format!("cache.{}.{setting}", self.name)
    }

    /// The settings for a shorter TTL. A refresh before expiry that no longer fits keeps its share
    /// of the TTL, and "not found" is kept no longer than a value.
    fn with_ttl(self, ttl: Span) -> Vec<String> {
        let mut settings = vec![self.setting(&format!("ttl={}", toml_duration(ttl)))];

        let refresh_ahead = self.rules.refresh_ahead;
        if refresh_ahead > Span::ZERO && refresh_ahead >= ttl {
            let scaled = u128::from(refresh_ahead.as_nanos()) * u128::from(ttl.as_nanos())
                / u128::from(self.rules.lifetimes().mean_fresh.as_nanos().max(1));
            let scaled = round_down(scaled as u64, 3);
            settings.push(self.setting(&format!("refresh_ahead={}", toml_duration(scaled))));
        }

        if self.rules.negative_ttl > Some(ttl) {
            settings.push(self.setting(&format!("negative_ttl={}", toml_duration(ttl))));
        }
        settings
    }
}

/// Replicas.
impl CandidateList<'_> {
    fn add_replication(&mut self) {
        let Some(policy) = self.value_at::<ReplicationSpec>("replication") else {
            return;
        };

        match &policy {
            ReplicationSpec::Quorum(_) => self.add_quorum_sizes(),
            ReplicationSpec::PrimaryBackup(policy) => self.add_primary_backup(policy),
            ReplicationSpec::MultiPrimary(policy) => {
                self.add_fan_out("multi-primary", policy.fan_out);
                self.add_without_lag("multi-primary", &policy.per_replica);
            }
            ReplicationSpec::Consensus(policy) => {
                self.add_reads_of_present();
                if matches!(policy.reads, ConsensusRead::Local | ConsensusRead::Past(_)) {
                    self.add_reads_at_leader();
                }
                if matches!(policy.reads, ConsensusRead::Local) {
                    self.add_bounds("consensus", policy.bounds);
                }
                self.add_without_lag("consensus", &policy.per_replica);
            }
            ReplicationSpec::Stores(stores) => {
                if stores.ack != Ack::All && self.namespace.placement.count() > 1 {
                    self.add(Remedy::WaitForAll, "replication.stores.ack=all");
                }
            }
            ReplicationSpec::Gossip(_) => {
                let key = "replication.gossip.every";
                if let Some(interval) = self.value_at(key) {
                    self.add_shorter(Timer::Gossip, key, interval);
                }
            }
            ReplicationSpec::Single(_) | ReplicationSpec::Custom(_) => {}
        }

        self.add_lasting_tombstones();
    }

    /// For R and for W: the smallest value with which quorums overlap, and the next larger value.
    fn add_quorum_sizes(&mut self) {
        let PolicyKind::Quorum(quorum) = self.namespace.policy.kind() else {
            return;
        };
        let QuorumSizes { n, r, w } = quorum.sizes_in_scope();

        for size in larger_quorums(r, w, n) {
            let setting = format!("replication.quorum.r={size}");
            self.add(Remedy::ReadQuorum(size), &setting);
        }
        for size in larger_quorums(w, r, n) {
            let setting = format!("replication.quorum.w={size}");
            self.add(Remedy::WriteQuorum(size), &setting);
        }
    }

    fn add_primary_backup(&mut self, policy: &PrimaryBackupSpec) {
        let backups = self.namespace.placement.count() - 1;

        if policy.read_from != ReadFrom::Primary && backups > 0 {
            let setting = "replication.primary-backup.read_from=primary";
            self.add(Remedy::ReadAtPrimary, setting);
            self.add_bounds("primary-backup", policy.bounds);
        }
        self.add_wait_for_replay(policy);
        self.add_waits_for_backups(policy);

        self.add_fan_out("primary-backup", policy.fan_out);
        self.add_without_lag("primary-backup", &policy.per_replica);
    }

    /// Backups that acknowledge on receipt can be stale, however many a write waits for.
    fn add_wait_for_replay(&mut self, policy: &PrimaryBackupSpec) {
        let lags = self.namespace.policy.lags();
        if policy.acknowledge == Acknowledge::Received
            && lags.is_some_and(ReplicaLags::delays_any_replay)
        {
            let settings = ["mode=synchronous", "acknowledge=applied"]
                .map(|setting| format!("replication.primary-backup.{setting}"));
            self.add_all(Remedy::WaitForReplay, &settings);
        }
    }

    fn add_waits_for_backups(&mut self, policy: &PrimaryBackupSpec) {
        let backups = self.namespace.placement.count() - 1;

        // With a single backup the two remedies are the same, but a service may offer only one.
        let offers_one = Remedy::WaitForBackup.is_allowed_in(self.namespace);
        if policy.mode != BackupMode::Synchronous && backups > u16::from(offers_one) {
            let setting = "replication.primary-backup.mode=synchronous";
            self.add(Remedy::WaitForAll, setting);
        }
        if policy.mode == BackupMode::Asynchronous && backups > 0 {
            let setting = "replication.primary-backup.mode={ semi-synchronous = 1 }";
            self.add(Remedy::WaitForBackup, setting);
        }
    }

    fn add_against_losses(&mut self) {
        let Some(ReplicationSpec::PrimaryBackup(policy)) = self.value_at("replication") else {
            return;
        };
        self.add_waits_for_backups(&policy);

        // A primary that is cut off loses all that it accepts, so it should stop early.
        let key = "replication.primary-backup.fence_after";
        if let Some(promote_after) =
            self.value_at::<Span>("replication.primary-backup.promote_after")
            && self.read.cause == Some(Cause::Promotion)
            && self.may_cut_off_replicas()
        {
            let current = self.value_at(key).unwrap_or(promote_after);
            if let Some(time) = shorter_values(current.min(promote_after)).next() {
                let setting = format!("{key}={}", toml_duration(time));
                self.add(Remedy::Fence(time), &setting);
            }
        }
    }

    fn may_cut_off_replicas(&self) -> bool {
        self.context
            .case
            .faults_affecting(self.namespace_index)
            .any(|(_, fault)| matches!(fault.effect, FaultEffect::Link { .. }))
    }

    fn add_reads_of_present(&mut self) {
        if self.toml_at("replication.consensus.reads.past").is_some() {
            self.add(Remedy::ReadPresent, "replication.consensus.reads=follower");
        }
    }

    /// Bounds are only valid for reads at followers, so they go.
    fn add_reads_at_leader(&mut self) {
        let policy = format!("{}.replication.consensus", self.path);
        let mut settings = Vec::from_iter(self.scenario.assignment_to_remove(&policy, "bounds"));
        settings.push(format!("{policy}.reads=lease"));
        self.add_with_full_keys(Remedy::ReadAtLeader, settings);
    }

    /// Bounds the lag to a tenth of the present bound or, if that is less, of the lag of the read.
    fn add_bounds(&mut self, policy: &str, bounds: Option<Bounds>) {
        let overdue = self.read.overdue;
        let bound = bounds.and_then(|bounds| bounds.age).unwrap_or(overdue);
        let age = round_down(bound.min(overdue).as_nanos() / 10, 1);

        if age > Span::ZERO {
            let setting = format!("replication.{policy}.bounds.age={}", toml_duration(age));
            let waits = self.toml_at(&format!("replication.{policy}.bounds.waits"));
            let waits = waits.is_some_and(|who| !who.contains("nobody"));
            self.add(Remedy::Bounds { age, waits }, &setting);
        }
    }

    fn add_fan_out(&mut self, policy: &str, fan_out: FanOut) {
        if let FanOut::Pull(interval) = fan_out {
            let path = format!("replication.{policy}.fan_out.pull");
            self.add_shorter(Timer::Pull, &path, interval);
        }
    }

    fn add_without_lag(&mut self, policy: &str, per_replica: &BTreeMap<String, ReplicaLagSpec>) {
        let mut tables = vec![format!("replication.{policy}")];
        for name in per_replica.keys() {
            tables.push(format!("replication.{policy}.per_replica.{}", quoted(name)));
        }

        let mut settings = Vec::new();
        for table in tables {
            for key in [format!("{table}.lag"), format!("{table}.replay_lag")] {
                if self.toml_at(&key).is_some() {
                    settings.push(format!("{key}={{ constant = \"0s\" }}"));
                }
            }
        }
        self.add_all(Remedy::NoLag, &settings);
    }

    fn add_lasting_tombstones(&mut self) {
        let seconds = self.context.case.simulated_span().as_secs_f64().ceil();
        for key in ["gossip.tombstones", "quorum.anti_entropy.tombstones"] {
            let key = format!("replication.{key}");
            if self.toml_at(&key).is_some() {
                self.add(Remedy::LastingTombstones, &format!("{key}={seconds}s"));
            }
        }
    }
}

/// See [`CandidateList::lag`].
fn observed_lag(history: &History, namespace: NamespaceIx) -> Option<Span> {
    let mut ages = Vec::new();
    for (position, read) in history.records.iter().enumerate() {
        if read.namespace == namespace && read.cause() == Some(Cause::ReplicaBehind) {
            ages.extend(read.overdue().map(|age| (age, history.weight(position))));
        }
    }
    ages.sort_unstable();

    let all: u64 = ages.iter().map(|&(_, weight)| weight).sum();
    let younger = all - all.div_ceil(100);
    let mut passed = 0;
    ages.into_iter().find_map(|(age, weight)| {
        passed += weight;
        (passed > younger).then_some(age)
    })
}

/// Useful sizes above `size` for a quorum, if the other quorum has the size `other`.
fn larger_quorums(size: u16, other: u16, copies: u16) -> impl Iterator<Item = u16> {
    let overlapping = copies.saturating_sub(other) + 1;
    [overlapping, size + 1]
        .into_iter()
        .filter(move |&larger| larger > size && larger <= copies)
}

/// The values at which a duration is tested, the shortest first.
fn shorter_values(current: Span) -> impl Iterator<Item = Span> {
    DIVISORS
        .into_iter()
        .map(move |divisor| round_down(current.as_nanos() / divisor, 3))
        .filter(|&value| value > Span::ZERO)
}

/// Keeps only the first significant digits of a number of nanoseconds.
fn round_down(nanos: u64, digits: u32) -> Span {
    let all_digits = nanos.max(1).ilog10() + 1;
    let step = 10u64.pow(all_digits.saturating_sub(digits));
    Span::from_nanos(nanos / step * step)
}

/// A duration as a scenario writes it, without loss.
fn toml_duration(span: Span) -> String {
    let nanos = span.as_nanos();
    for (size, unit) in [(1_000_000_000, "s"), (1_000_000, "ms"), (1_000, "us")] {
        if nanos.is_multiple_of(size) {
            return format!("{}{unit}", nanos / size);
        }
    }
    format!("{nanos}ns")
}
