//! Proposes fixes for a namespace's stale reads, lost updates, and load.
//!
//! Managed services expose only some settings, so each fix has an `Owner`. Fixes that the user
//! couldn't apply are dropped.

use edgelag_base::dist::Dist;
use edgelag_base::words::pluralize;
use edgelag_base::{Duration, NamespaceIx, Probability, ReplicaIx};
use edgelag_model::cache::{PurgeSpec, Tier, TierSpec};
use edgelag_model::case::{AdjustableSetting, Case, ClientGroup, MetricName, Namespace};
use edgelag_model::faults::FaultEffect;
use edgelag_model::price::DailyLimits;
use edgelag_model::replication::{
    Ack, AckPoint, BackupMode, ConsensusRead, FanOut, PolicyKind, PrimaryBackupSpec, QuorumSizes,
    ReadFrom, ReplicaLags, ReplicationSpec, StalenessBounds,
};
use edgelag_scenario::{SingleCase, preset_named, quoted};
use edgelag_sim::oracle::Cause;
use edgelag_sim::{History, Record};

use super::candidate::{Fix, FixChange, duration_label, duration_setting};
use crate::analysis::{LoadProblem, TrialContext, caches_affect};
use Owner::{Application, Customer, Vendor};

const SECOND: Duration = Duration::from_secs(1);

/// How long a second purge waits for lagging replicas to receive the write. Replication lag is
/// typically a few seconds at most.
const REPLICATION_LAG_ALLOWANCE: Duration = Duration::from_secs(5);

/// The anomalies seen in a namespace, used to decide which fixes to test.
#[derive(Clone, Copy)]
pub(super) struct Symptom {
    pub(super) namespace: NamespaceIx,
    pub(super) max_staleness: Duration,
    pub(super) loses_updates: bool,
}

impl Symptom {
    /// Builds a symptom from the namespace's stalest read.
    pub(super) fn for_namespace(history: &History, namespace: NamespaceIx) -> Symptom {
        let reads = history
            .records
            .iter()
            .filter(|record| record.namespace == namespace);
        let worst = reads.max_by_key(|read| read.stale_by());
        Symptom {
            namespace,
            loses_updates: false,
            max_staleness: worst.and_then(Record::stale_by).unwrap_or_default(),
        }
    }
}

/// The party that controls a setting in a managed service.
#[derive(Clone, Copy)]
enum Owner {
    /// The application controls the setting, regardless of the store.
    Application,
    /// The customer controls the setting if the service exposes it.
    Customer(AdjustableSetting),
    Vendor,
}

/// Returns the changes that a namespace's users could make to address `symptom`.
pub(super) fn changes(
    context: &TrialContext,
    history: &History,
    symptom: Symptom,
) -> Vec<FixChange> {
    let mut list = ChangeList::new(context, history, symptom);
    if symptom.loses_updates {
        list.add(
            Vendor,
            "compare-and-set",
            "updates={ compare-and-set = {} }",
        );
        let at_owner = [
            vec![list.qualify("updates=at-owner")],
            list.without_think_times(),
        ];
        list.add_all(Vendor, "update at the owner", at_owner.concat());
        list.add_all(
            Application,
            "read again just before the put",
            list.without_think_times(),
        );
    }
    if symptom.loses_updates || !list.causes.is_empty() {
        list.add_migration();
    }
    if list.causes.is_empty() {
        return list.changes;
    }

    list.add_caches();
    list.add_replication();
    list.add_change_stream();
    list.add_read_your_writes();
    list.add_clocks();
    list.add_no_hedging();
    list.changes
}

/// Returns the changes that a namespace's users could make to lower its load or its cost.
pub(super) fn load_changes(
    context: &TrialContext,
    history: &History,
    problem: &LoadProblem,
) -> Vec<FixChange> {
    let mut list = ChangeList::new(
        context,
        history,
        Symptom::for_namespace(history, problem.namespace),
    );
    list.add_machines(problem);
    if caches_affect(problem.selector.metric) {
        list.add_longer_ttls();
        list.add_cache_tiers();
    }
    // The vendor's other products have free plans too, whose limits aren't modeled.
    match list.namespace.daily_limits() {
        Some(limits) => list.add_paid_plan(limits),
        None => list.add_migration(),
    }
    list.changes
}

struct ChangeList<'a> {
    context: &'a TrialContext<'a>,
    scenario: &'a SingleCase,
    symptom: Symptom,
    namespace: &'a Namespace,
    /// The namespace's dotted scenario path.
    path: String,
    /// The namespace's distinct staleness causes in this trial.
    causes: Vec<Cause>,
    changes: Vec<FixChange>,
}

impl<'a> ChangeList<'a> {
    fn new(context: &'a TrialContext<'a>, history: &History, symptom: Symptom) -> Self {
        let namespace = &context.case.namespaces[symptom.namespace];

        let mut causes = Vec::new();
        for record in &history.records {
            if record.namespace == symptom.namespace
                && let Some(cause) = record.cause()
                && !causes.contains(&cause)
            {
                causes.push(cause);
            }
        }

        ChangeList {
            context,
            scenario: context.single_case,
            symptom,
            namespace,
            path: format!("namespace.{}", quoted(&namespace.name)),
            causes,
            changes: Vec::new(),
        }
    }

    /// Returns true if the user can change a setting that `owner` controls. Self-hosted systems
    /// allow every change.
    fn allows(&self, owner: Owner) -> bool {
        match (self.namespace.adjustable(), owner) {
            (None, _) | (_, Application) => true,
            (Some(adjustable), Customer(choice)) => adjustable.contains(&choice),
            (Some(_), Vendor) => false,
        }
    }

    /// Adds `change` unless it is disallowed, empty, or a duplicate.
    fn push(&mut self, owner: Owner, change: FixChange) {
        let settings = change.guess().settings;
        let is_new = self
            .changes
            .iter()
            .all(|other| other.guess().settings != settings);
        if self.allows(owner) && !settings.is_empty() && is_new {
            self.changes.push(change);
        }
    }

    fn add_all(&mut self, owner: Owner, name: &str, settings: Vec<String>) {
        self.push(owner, FixChange::Fixed(Fix::new(name, settings)));
    }

    /// Adds a single-setting fix. `setting` is relative to the namespace.
    fn add(&mut self, owner: Owner, name: &str, setting: &str) {
        self.add_all(owner, name, vec![self.qualify(setting)]);
    }

    /// Adds a fix that shortens the duration at each absolute path in `keys`. The fix's label is
    /// `name` followed by the duration.
    fn add_shorter(
        &mut self,
        owner: Owner,
        name: &'static str,
        keys: Vec<String>,
        current: Duration,
    ) {
        let apply = move |time| {
            let settings = keys
                .iter()
                .map(|key| format!("{key}={}", duration_setting(time)));
            Fix::new(
                format!("{name} {}", duration_label(time)),
                settings.collect(),
            )
        };
        if let Some(change) = FixChange::shorter(current, Duration::ZERO, apply) {
            self.push(owner, change);
        }
    }

    /// Adds a fix that shortens the duration at a namespace-relative `key`, if the scenario sets
    /// it.
    fn add_shorter_at(&mut self, owner: Owner, name: &'static str, key: &str) {
        if let Some(current) = self.value_at(key) {
            self.add_shorter(owner, name, vec![self.qualify(key)], current);
        }
    }

    fn qualify(&self, key: &str) -> String {
        format!("{}.{key}", self.path)
    }

    /// Reads a namespace-relative `key`. Returns `None` if the scenario doesn't set it.
    fn value_at<T: serde::de::DeserializeOwned>(&self, key: &str) -> Option<T> {
        self.scenario.read(&self.qualify(key))
    }

    fn toml_at(&self, key: &str) -> Option<String> {
        self.scenario.toml_at(&self.qualify(key))
    }

    /// Proposes migrating to the vendor's product with stronger consistency, if there is one.
    fn add_migration(&mut self) {
        let limits = self.namespace.limits.as_ref();
        let Some(system) = limits.and_then(|limits| limits.alternative.as_deref()) else {
            return;
        };

        let name = preset_named(system).map_or(system, |preset| preset.title);
        let mut settings = self
            .scenario
            .assignments_to_switch(&self.namespace.name, system);
        settings.extend(self.without_think_times());
        self.push(
            Application,
            FixChange::Fixed(Fix {
                is_migration: true,
                ..Fix::new(name, settings)
            }),
        );
    }

    /// Returns the settings that remove the time between each update's get and its put. An owner that
    /// runs the update itself leaves no such time either.
    fn without_think_times(&self) -> Vec<String> {
        let clients = self.context.case.clients(self.symptom.namespace);
        let paths = clients.map(|group| format!("client.{}", quoted(&group.name)));
        paths
            .filter_map(|path| self.scenario.assignment_to_remove(&path, "think"))
            .collect()
    }

    fn add_clocks(&mut self) {
        if self.causes.contains(&Cause::WrongClock)
            && let Some(clock) = self.toml_at("conflicts.clock")
        {
            let setting = format!("conflicts={{ hybrid-clock = {clock} }}");
            self.add(Vendor, "hybrid clocks", &setting);
        }
    }

    fn add_change_stream(&mut self) {
        if self.value_at("source.overwrites") == Some(true) {
            self.add(Application, "compare versions", "source.overwrites=false");
        }
        self.add_shorter_at(Application, "send changes every", "source.batch");
    }

    /// Proposes the standard read-your-writes techniques: session tokens and pinning reads to the
    /// primary.
    fn add_read_your_writes(&mut self) {
        if self.namespace.policy.initial_leader().is_some() {
            self.add_token("session token", "primary");
            self.add_primary_after_write();
        }
        self.add_token("session token that waits", "wait");
    }

    fn add_primary_after_write(&mut self) {
        if !self.causes.contains(&Cause::ReplicaBehind) {
            return;
        }

        let case = self.context.case;
        let mut keys: Vec<String> = Vec::new();
        for group in case.clients(self.symptom.namespace) {
            if let Some(step) = group.step
                && case.flows[step.flow].requires_own_write(step.index)
                && knows_version(case, group)
            {
                keys.push(format!(
                    "client.{}.primary_after_write",
                    quoted(&group.name)
                ));
            }
        }

        let times = keys.iter().filter_map(|key| self.scenario.read(key));
        let current = times.max().unwrap_or(Duration::ZERO);
        let margin = (self.symptom.max_staleness + self.symptom.max_staleness).max(SECOND);
        let change = FixChange::longer(current, margin, case.simulated_span(), move |time| {
            let settings = keys
                .iter()
                .map(|key| format!("{key}={}", duration_setting(time)));
            Fix::new(
                format!("primary for {} after a write", duration_label(time)),
                settings.collect(),
            )
        });

        // Don't tune how long reads stay pinned to the primary. Tuning would overfit to the flow's
        // `after` delay instead of covering the replication lag.
        self.push(
            Customer(AdjustableSetting::Reads),
            FixChange::Fixed(change.guess()),
        );
    }

    fn add_token(&mut self, name: &str, when_behind: &str) {
        let case = self.context.case;
        let can_carry_token = case.clients(self.symptom.namespace).any(|group| {
            group
                .sessions
                .as_ref()
                .is_some_and(|sessions| sessions.users.is_some())
                || knows_version(case, group)
        });
        if can_carry_token && self.toml_at("token").is_none() {
            let setting = format!("token.when_behind={when_behind}");
            self.add(Customer(AdjustableSetting::Token), name, &setting);
        }
    }

    fn add_no_hedging(&mut self) {
        let mut settings = Vec::new();
        for group in self.context.case.clients(self.symptom.namespace) {
            if group.hedge.is_some() {
                let path = format!("client.{}", quoted(&group.name));
                settings.extend(self.scenario.assignment_to_remove(&path, "hedge"));
            }
        }
        self.add_all(Application, "no hedged reads", settings);
    }
}

/// A cache tier's settings and their path in the scenario.
#[derive(Clone)]
struct CacheTier {
    path: String,
    rules: TierSpec,
}

impl CacheTier {
    /// Returns the purge batching interval, or zero if the tier has no purges.
    fn purge_batch(&self) -> Duration {
        let purge = self.rules.purge.as_ref();
        purge.map_or(Duration::ZERO, |purge| purge.batch)
    }

    fn qualify(&self, key: &str) -> String {
        format!("{}.{key}", self.path)
    }

    /// Returns the settings that lower the TTL to `ttl`. Also caps the negative TTL, and scales the
    /// refresh-ahead window proportionally if it no longer fits.
    fn ttl_settings(&self, ttl: Duration) -> Vec<String> {
        let mut settings = vec![self.qualify(&format!("ttl={}", duration_setting(ttl)))];

        let refresh_ahead = self.rules.refresh_ahead;
        if refresh_ahead > Duration::ZERO && refresh_ahead >= ttl {
            let fraction =
                refresh_ahead.as_secs_f64() / self.rules.lifetimes().mean_fresh.as_secs_f64();
            let scaled = ttl.mul_f64(fraction);
            settings.push(self.qualify(&format!("refresh_ahead={}", duration_setting(scaled))));
        }

        if self.rules.negative_ttl > Some(ttl) {
            settings.push(self.qualify(&format!("negative_ttl={}", duration_setting(ttl))));
        }
        settings
    }
}

/// Cache fixes.
impl ChangeList<'_> {
    fn add_caches(&mut self) {
        self.add_purges();
        for tier in self.tiers() {
            if let Some(interval) = tier.rules.refresh_every {
                let key = tier.qualify("refresh_every");
                self.add_shorter(Application, "refresh interval", vec![key], interval);
            }
        }
        self.add_ttls();
        self.add_cache_rules();

        if let Some(setting) = self
            .scenario
            .assignment_to_remove(&self.qualify("cache"), "upper")
        {
            self.add_all(
                Customer(AdjustableSetting::Caching),
                "no upper cache",
                vec![setting],
            );
        }
    }

    fn tier(&self, tier: Tier) -> Option<CacheTier> {
        Some(CacheTier {
            path: self.qualify(&format!("cache.{}", tier.name())),
            rules: self.namespace.tier(tier)?.clone(),
        })
    }

    fn tiers(&self) -> Vec<CacheTier> {
        Tier::ALL
            .into_iter()
            .filter_map(|tier| self.tier(tier))
            .collect()
    }

    /// Returns a fully qualified copy of `setting` (a key or an assignment) for each tier that
    /// satisfies `applies`.
    fn in_tiers(&self, setting: &str, applies: impl Fn(&TierSpec) -> bool) -> Vec<String> {
        let tiers = self.tiers().into_iter().filter(|tier| applies(&tier.rules));
        tiers.map(|tier| tier.qualify(setting)).collect()
    }

    /// Adds a fix that applies `setting` to every existing purge that satisfies `needs_fix`.
    fn add_to_purges(
        &mut self,
        owner: Owner,
        name: &str,
        setting: &str,
        needs_fix: fn(&PurgeSpec) -> bool,
    ) {
        let settings = self.in_tiers(setting, |spec| spec.purge.as_ref().is_some_and(needs_fix));
        self.add_all(owner, name, settings);
    }

    fn add_purges(&mut self) {
        let owner = Customer(AdjustableSetting::Purge);

        let mut front_tiers = self
            .tier(Tier::Local)
            .into_iter()
            .chain(self.tier(Tier::Edge));
        let name = if front_tiers.all(|tier| tier.rules.purge.is_some()) {
            "purge the upper cache too"
        } else {
            "purge on each write"
        };
        let settings = self.in_tiers("purge={ by = \"key\" }", |spec| spec.purge.is_none());
        self.add_all(owner, name, settings);

        let delay = self.second_purge_delay();
        self.add_to_purges(
            owner,
            &format!("second purge after {}", duration_label(delay)),
            &format!("purge.repeat_after={}", duration_setting(delay)),
            |purge| purge.repeat_after.is_none(),
        );
        self.add_to_purges(owner, "hard purges", "purge.soft=false", |purge| purge.soft);
        self.add_to_purges(
            Vendor,
            "purges cancel fetches",
            "purge.lease=true",
            |purge| !purge.lease,
        );

        // Shorten batching in all tiers together. An edge cache that is purged before the upper
        // tier just refetches the old value.
        let is_batched = |spec: &TierSpec| {
            spec.purge
                .as_ref()
                .is_some_and(|purge| purge.batch > Duration::ZERO)
        };
        let longest = self.tiers().iter().map(CacheTier::purge_batch).max();
        let keys = self.in_tiers("purge.batch", is_batched);
        self.add_shorter(
            owner,
            "send purges every",
            keys,
            longest.unwrap_or_default(),
        );
    }

    /// Estimates how long a second purge must wait so that the cache doesn't refetch the old value
    /// from an upstream cache or a lagging replica.
    fn second_purge_delay(&self) -> Duration {
        let upstream = self.tiers().into_iter().skip(1);
        let unpurged = upstream.filter(|tier| tier.rules.purge.is_none());
        let longest_ttl = unpurged.map(|tier| tier.rules.lifetimes().max_fresh).max();
        if let Some(ttl) = longest_ttl.filter(|&ttl| ttl < Duration::MAX) {
            return ttl + SECOND;
        }

        let upper_batch = self
            .tier(Tier::Upper)
            .map_or(Duration::ZERO, |tier| tier.purge_batch());
        let may_lag = self.namespace.placement.count() > 1;
        upper_batch
            + if may_lag {
                REPLICATION_LAG_ALLOWANCE
            } else {
                SECOND
            }
    }

    fn add_ttls(&mut self) {
        self.add_ttl(Application, "local TTL", &[Tier::Local], Duration::ZERO);

        // Per-row TTLs in a trace file override the scenario's, so the remaining fixes would have
        // no effect.
        let clients = self.context.case.clients(self.symptom.namespace);
        if clients
            .filter_map(|group| group.trace.as_ref())
            .any(|trace| trace.counts.with_ttl > 0)
        {
            return;
        }

        let minimum = self.namespace.min_ttl();
        let caching = Customer(AdjustableSetting::Caching);
        if self.tiers_share_ttl() {
            self.add_ttl(
                Customer(AdjustableSetting::Ttl),
                "TTL",
                &[Tier::Edge, Tier::Upper],
                minimum,
            );
        } else {
            self.add_ttl(
                Customer(AdjustableSetting::Ttl),
                "TTL",
                &[Tier::Edge],
                minimum,
            );
            self.add_ttl(caching, "upper TTL", &[Tier::Upper], Duration::ZERO);
        }

        if self.causes.contains(&Cause::NegativeEntry) {
            self.add_shorter_at(caching, "TTL of \"not found\"", "cache.edge.negative_ttl");
        }
    }

    /// Returns true if the edge and upper TTLs should change together: either they are equal (as
    /// with `--set ttl=…`), or the service doesn't expose per-tier settings.
    fn tiers_share_ttl(&self) -> bool {
        if !self.allows(Customer(AdjustableSetting::Caching)) {
            return true;
        }
        let ttl = |tier| self.namespace.tier(tier).map(|rules| rules.ttl.mean);
        ttl(Tier::Edge) == ttl(Tier::Upper)
    }

    /// Proposes a shorter TTL for the first configured tier in `tiers`, and caps the other tiers at
    /// the same value.
    fn add_ttl(&mut self, owner: Owner, name: &'static str, tiers: &[Tier], minimum: Duration) {
        let tiers: Vec<CacheTier> = tiers.iter().filter_map(|&tier| self.tier(tier)).collect();
        let Some(first) = tiers.first() else { return };
        let current = self.ttl_to_shorten(&first.rules);

        let apply = move |ttl| {
            let longer = tiers
                .iter()
                .filter(|tier| tier.rules.lifetimes().mean_fresh > ttl);
            let settings = longer.flat_map(|tier| tier.ttl_settings(ttl));
            Fix::new(
                format!("{name} {}", duration_label(ttl)),
                settings.collect(),
            )
        };
        if let Some(change) = FixChange::shorter(current, minimum, apply) {
            self.push(owner, change);
        }
    }

    /// Returns the upper bound for a TTL search: the tier's mean TTL, if finite. Falls back to the
    /// refresh interval, then the sliding TTL, then the total simulated time.
    fn ttl_to_shorten(&self, rules: &TierSpec) -> Duration {
        if rules.lifetimes().mean_fresh < Duration::MAX {
            return rules.lifetimes().mean_fresh;
        }
        let simulated = self.context.case.simulated_span();
        rules
            .refresh_every
            .or(rules.sliding_ttl)
            .unwrap_or(simulated)
    }

    /// Proposes disabling each cache feature that caused a stale read, and enabling write-through.
    fn add_cache_rules(&mut self) {
        let mut disable = |cause, name, setting, is_enabled: fn(&TierSpec) -> bool| {
            if self.causes.contains(&cause) {
                self.add_all(
                    Customer(AdjustableSetting::Caching),
                    name,
                    self.in_tiers(setting, is_enabled),
                );
            }
        };
        disable(
            Cause::Revalidating,
            "no stale-while-revalidate",
            "stale_while_revalidate=0s",
            |spec| spec.stale_while_revalidate > Duration::ZERO,
        );
        disable(
            Cause::StaleIfError,
            "no stale-if-error",
            "stale_if_error=0s",
            |spec| spec.stale_if_error > Duration::ZERO,
        );
        disable(
            Cause::NegativeEntry,
            "no caching of \"not found\"",
            "negative=false",
            |spec| spec.negative,
        );
        disable(
            Cause::Coalesced,
            "no request coalescing",
            "coalesce=false",
            |spec| spec.coalesce,
        );

        if let Some(first) = self.tiers().first()
            && first.rules.write_through < Probability::ONE
        {
            self.add_all(
                Vendor,
                "write-through",
                vec![first.qualify("write_through=1")],
            );
        }
    }
}

/// Fixes for load and cost.
impl ChangeList<'_> {
    /// Proposes as many machines as the measured utilization calls for, or else twice as many. For a
    /// bill, proposes half as many.
    fn add_machines(&mut self, problem: &LoadProblem) {
        let current = self.namespace.machines();
        let factor = match problem.overload {
            Some(factor) if factor.is_finite() => factor,
            _ if problem.selector.metric.name == MetricName::Cost => 0.5,
            _ => 2.0,
        };

        let machines = (f64::from(current) * factor).ceil() as u32;
        if machines != current && self.toml_at("concurrency").is_some() {
            let name = pluralize(machines, "machine");
            self.add(Vendor, &name, &format!("machines={machines}"));
        }
    }

    /// Proposes moving the whole account, with all of its namespaces, off a free plan.
    fn add_paid_plan(&mut self, limits: &DailyLimits) {
        let namespaces = self.context.case.namespaces.iter();
        let mut settings: Vec<String> = namespaces
            .filter(|namespace| namespace.daily_limits().is_some())
            .map(|namespace| {
                let name = quoted(&namespace.name);
                format!("namespace.{name}.price.list={}", limits.paid_list)
            })
            .collect();
        settings.push(self.qualify(&format!("price.base_per_month={}", limits.paid_fee)));
        self.add_all(Application, "the paid plan", settings);
    }

    fn add_longer_ttls(&mut self) {
        let shared: &[Tier] = if self.tiers_share_ttl() {
            &[Tier::Edge, Tier::Upper]
        } else {
            &[Tier::Edge]
        };
        self.add_longer_ttl(Customer(AdjustableSetting::Ttl), "TTL", shared);
        self.add_longer_ttl(Application, "local TTL", &[Tier::Local]);
    }

    /// Proposes a longer TTL for those of `tiers` that the namespace has.
    fn add_longer_ttl(&mut self, owner: Owner, name: &'static str, tiers: &[Tier]) {
        let tiers: Vec<CacheTier> = tiers.iter().filter_map(|&tier| self.tier(tier)).collect();
        let ttls = tiers.iter().map(|tier| tier.rules.ttl.mean);
        if let Some(current) = ttls.max().filter(|&ttl| ttl < Duration::DAY) {
            let keys = tiers.iter().map(|tier| tier.qualify("ttl")).collect();
            self.add_longer(owner, name, keys, current.max(SECOND));
        }
    }

    /// Adds a fix that lengthens the TTL at each absolute path in `keys`, starting from `current`.
    fn add_longer(
        &mut self,
        owner: Owner,
        name: &'static str,
        keys: Vec<String>,
        current: Duration,
    ) {
        let apply = move |time| {
            let settings = keys
                .iter()
                .map(|key| format!("{key}={}", duration_setting(time)));
            Fix::new(
                format!("{name} {}", duration_label(time)),
                settings.collect(),
            )
        };
        // Trials last several TTLs, so trying many hours would take most of the budget.
        let affordable = Duration::from_secs(3_600).max(current.mul_f64(4.0));
        let max_increase = current.mul_f64(1_000.0).min(affordable);
        let change = FixChange::longer(current, current.mul_f64(4.0), max_increase, apply);
        self.push(owner, change);
    }

    /// Proposes the cache tiers that the namespace lacks.
    fn add_cache_tiers(&mut self) {
        if let (Some(ttl), None) = (self.toml_at("cache.edge.ttl"), &self.namespace.upper) {
            let placement = &self.namespace.placement;
            let replica = self
                .namespace
                .policy
                .initial_leader()
                .unwrap_or(ReplicaIx(0));
            let location = &self.context.case.locations[placement.enclosing_location(replica)];
            let at = toml::Value::from(location.name.as_str());
            self.add(
                Customer(AdjustableSetting::Caching),
                "one upper cache",
                &format!("cache.upper={{ ttl = {ttl}, at = [{at}] }}"),
            );
        }
        if self.namespace.local.is_none() {
            let key = self.qualify("cache.local.ttl");
            self.add_longer(
                Application,
                "cache in the application for",
                vec![key],
                SECOND,
            );
        }
    }
}

/// Replication fixes.
impl ChangeList<'_> {
    fn add_replication(&mut self) {
        let Some(policy) = self.value_at::<ReplicationSpec>("replication") else {
            return;
        };

        match &policy {
            ReplicationSpec::Quorum(_) => self.add_quorum_sizes(),
            ReplicationSpec::PrimaryBackup(policy) => self.add_primary_backup(policy),
            ReplicationSpec::MultiPrimary(policy) => {
                self.add_fan_out("multi-primary", policy.fan_out);
            }
            ReplicationSpec::Consensus(policy) => {
                if matches!(policy.reads, ConsensusRead::Past(_)) {
                    let setting = "replication.consensus.reads=follower";
                    self.add(
                        Customer(AdjustableSetting::Reads),
                        "no historical reads",
                        setting,
                    );
                }
                if matches!(
                    policy.reads,
                    ConsensusRead::Local | ConsensusRead::Secondary | ConsensusRead::Past(_)
                ) {
                    self.add_leader_reads();
                }
                if matches!(
                    policy.reads,
                    ConsensusRead::Local | ConsensusRead::Secondary
                ) {
                    self.add_bounds("consensus", policy.bounds);
                }
            }
            ReplicationSpec::Stores(stores) => {
                if stores.ack != Ack::All && self.namespace.placement.count() > 1 {
                    let setting = "replication.stores.ack=all";
                    self.add(
                        Customer(AdjustableSetting::Writes),
                        "wait for all replicas",
                        setting,
                    );
                }
            }
            ReplicationSpec::Gossip(_) => {
                let key = "replication.gossip.every";
                self.add_shorter_at(Customer(AdjustableSetting::Interval), "gossip every", key);
            }
            ReplicationSpec::Single(_) | ReplicationSpec::Custom(_) => {}
        }

        self.add_tombstone_retention();
    }

    /// Proposes raising R or W, either by one or just enough that R + W > N.
    fn add_quorum_sizes(&mut self) {
        let PolicyKind::Quorum(quorum) = self.namespace.policy.kind() else {
            return;
        };
        let QuorumSizes { n, r, w } = quorum.sizes_in_scope();

        for size in larger_quorums(r, w, n) {
            let setting = format!("replication.quorum.r={size}");
            self.add(
                Customer(AdjustableSetting::Reads),
                &format!("R = {size}"),
                &setting,
            );
        }
        for size in larger_quorums(w, r, n) {
            let setting = format!("replication.quorum.w={size}");
            self.add(
                Customer(AdjustableSetting::Writes),
                &format!("W = {size}"),
                &setting,
            );
        }
    }

    fn add_primary_backup(&mut self, policy: &PrimaryBackupSpec) {
        if policy.read_from != ReadFrom::Primary && self.namespace.placement.count() > 1 {
            let setting = "replication.primary-backup.read_from=primary";
            self.add(
                Customer(AdjustableSetting::Reads),
                "read at the primary",
                setting,
            );
            self.add_bounds("primary-backup", policy.bounds);
        }
        self.add_wait_for_replay(policy);
        self.add_waits_for_backups(policy);
        self.add_fan_out("primary-backup", policy.fan_out);
        self.add_fence();
    }

    /// Proposes waiting for all backups to apply each write. Backups that acknowledge on receipt
    /// can be stale even with synchronous replication.
    fn add_wait_for_replay(&mut self, policy: &PrimaryBackupSpec) {
        let lags = self.namespace.policy.lags();
        if policy.acknowledge == AckPoint::Received
            && lags.is_some_and(ReplicaLags::delays_any_replay)
        {
            let settings = ["mode=synchronous", "acknowledge=applied"]
                .map(|setting| self.qualify(&format!("replication.primary-backup.{setting}")));
            let name = "wait until all replicas have applied a write";
            self.add_all(Customer(AdjustableSetting::Writes), name, settings.to_vec());
        }
    }

    fn add_waits_for_backups(&mut self, policy: &PrimaryBackupSpec) {
        let backups = self.namespace.placement.count() - 1;

        // With one backup, synchronous and semi-synchronous modes are equivalent, so propose
        // synchronous mode only if semi-synchronous mode is unavailable.
        if policy.mode != BackupMode::Synchronous && backups > u16::from(self.allows(Vendor)) {
            let setting = "replication.primary-backup.mode=synchronous";
            self.add(
                Customer(AdjustableSetting::Writes),
                "wait for all replicas",
                setting,
            );
        }
        if policy.mode == BackupMode::Asynchronous && backups > 0 {
            let setting = "replication.primary-backup.mode={ semi-synchronous = 1 }";
            self.add(Vendor, "wait for one backup", setting);
        }
    }

    /// Proposes fencing a partitioned primary sooner, since the writes it can't replicate are lost
    /// on failover.
    fn add_fence(&mut self) {
        let mut faults = self.context.case.faults_affecting(self.symptom.namespace);
        if self.causes.contains(&Cause::Promotion)
            && faults.any(|(_, fault)| matches!(fault.effect, FaultEffect::Link { .. }))
            && let Some(promote_after) =
                self.value_at::<Duration>("replication.primary-backup.promote_after")
        {
            let key = "replication.primary-backup.fence_after";
            let current = self
                .value_at(key)
                .unwrap_or(promote_after)
                .min(promote_after);
            self.add_shorter(Vendor, "fence after", vec![self.qualify(key)], current);
        }
    }

    /// Proposes leader lease reads. Also removes any staleness bounds, which are only valid for
    /// follower reads.
    fn add_leader_reads(&mut self) {
        let policy = self.qualify("replication.consensus");
        let mut settings = Vec::from_iter(self.scenario.assignment_to_remove(&policy, "bounds"));
        settings.push(format!("{policy}.reads=lease"));
        self.add_all(
            Customer(AdjustableSetting::Reads),
            "read at the leader",
            settings,
        );
    }

    /// Proposes a staleness bound no higher than the current bound or the replicas' own staleness.
    fn add_bounds(&mut self, policy: &str, bounds: Option<StalenessBounds>) {
        // A cache adds its TTL to the staleness, and no bound on the lag can shorten that.
        let mut max_staleness = self.symptom.max_staleness;
        if self.namespace.has_caches() {
            let lags = self.namespace.policy.lags().into_iter();
            let lags = lags.flat_map(ReplicaLags::distributions).map(Dist::median);
            max_staleness = max_staleness.min(lags.max().unwrap_or_default());
        }

        let bound = bounds
            .and_then(|bounds| bounds.age)
            .unwrap_or(max_staleness);
        let keys = vec![self.qualify(&format!("replication.{policy}.bounds.age"))];
        self.add_shorter(
            Customer(AdjustableSetting::Bounds),
            "lag bounded to",
            keys,
            bound.min(max_staleness),
        );
    }

    fn add_fan_out(&mut self, policy: &str, fan_out: FanOut) {
        if let FanOut::Pull(interval) = fan_out {
            let keys = vec![self.qualify(&format!("replication.{policy}.fan_out.pull"))];
            self.add_shorter(
                Customer(AdjustableSetting::Interval),
                "pull every",
                keys,
                interval,
            );
        }
    }

    fn add_tombstone_retention(&mut self) {
        let seconds = self.context.case.simulated_span().as_secs_f64().ceil();
        for key in ["gossip.tombstones", "quorum.anti_entropy.tombstones"] {
            let key = format!("replication.{key}");
            if self.toml_at(&key).is_some() {
                self.add(Vendor, "keep tombstones", &format!("{key}={seconds}s"));
            }
        }
    }
}

/// Yields quorum sizes to try: the smallest that overlaps a quorum of size `other`, and `size + 1`.
/// Keeps only sizes above `size` and at most `replicas`.
fn larger_quorums(size: u16, other: u16, replicas: u16) -> impl Iterator<Item = u16> {
    let overlapping = replicas.saturating_sub(other) + 1;
    [overlapping, size + 1]
        .into_iter()
        .filter(move |&larger| larger > size && larger <= replicas)
}

/// Returns true if `group` runs a flow step that shares a session with the step it depends on, and
/// therefore knows which version it requires.
fn knows_version(case: &Case, group: &ClientGroup) -> bool {
    group.step.is_some_and(|step| {
        let flow = &case.flows[step.flow];
        case.knows_required_version(flow, &flow.steps[step.index])
    })
}
