//! Validates `[fault.NAME]` tables and resolves their targets and schedules.

use indexmap::IndexSet;
use itertools::Itertools;

use edgelag_base::dist::Dist;
use edgelag_base::{Duration, InputError, LocationIx, NamespaceIx, Rate, Spanned, Time};
use edgelag_model::faults::{
    DiskState, Fault, FaultEffect, FaultKind, FaultSchedule, LinkEnds, LinkImpairment, SiteClients,
};
use edgelag_model::topology::Location;

use crate::check::names::{check_table_names, find_namespace};
use crate::resolve::locations::LocationTable;
use crate::spec::OptionalValue;
use crate::spec::faults::{
    ClockFaultSpec, FaultKindSpec, FaultSpec, PausedChangesSpec, ReplicaDownSpec, SiteDownSpec,
    SlowSiteSpec, StoreErrorsSpec,
};
use crate::spec::file::ScenarioFile;
use crate::spec::locations::LocationNames;
use crate::text::{Diagnostic, SourceRange};

/// Default `detection_time`: the delay before other locations notice a fault.
const DEFAULT_DETECTION_TIME: Duration = Duration::from_secs(1);

/// Maximum delay multiplier for a `link-slow` or `site-slow` fault.
const MAX_SLOWDOWN_FACTOR: f64 = 1e6;

/// Maximum absolute clock drift in parts per million. At the negative limit, the clock stops.
const MAX_DRIFT_PPM: f64 = 1e6;

/// A case's faults after name resolution but before expansion.
///
/// [`into_faults`](Self::into_faults) splits `each` faults by location and converts link endpoints
/// to per-location masks. The result can be large, so expansion waits until resolution has
/// succeeded.
pub(super) struct UnresolvedFaults {
    pending: Vec<PendingFault>,
    /// The candidate locations for the `any_of` fault. The fault's entry in `pending` targets only
    /// the first candidate.
    pub(super) any_of: Vec<LocationIx>,
}

/// A resolved `[fault.NAME]` table awaiting expansion.
struct PendingFault {
    name: String,
    kind: FaultKind,
    effect: PendingEffect,
    schedule: FaultSchedule,
    /// Whether each location fails independently.
    each: bool,
    detection_time: Duration,
}

/// A fault effect whose link endpoints haven't been expanded to per-location masks.
#[derive(Clone)]
enum PendingEffect {
    Link {
        from: LinkEndpoint,
        to: LinkEndpoint,
        one_way: bool,
        impairment: LinkImpairment,
    },
    /// Cuts these locations off from all others.
    Partition(Vec<LocationIx>),
    /// An effect that can be resolved before the number of locations is known.
    Resolved(FaultEffect),
}

/// The locations at one end of a faulty link.
#[derive(Clone)]
enum LinkEndpoint {
    /// Matches every location. Used when the scenario omits the endpoint.
    Anywhere,
    At(Vec<LocationIx>),
}

impl UnresolvedFaults {
    /// Resolves every `[fault.NAME]` table. `locations` must be complete, since faults can only
    /// target existing entries. `replicas` holds replica locations, indexed by namespace.
    pub(super) fn resolve(
        file: &ScenarioFile,
        replicas: &[&[LocationIx]],
        locations: &mut LocationTable,
        errors: &mut Vec<Diagnostic>,
    ) -> UnresolvedFaults {
        check_table_names(file.fault.keys(), errors);
        let used_count = locations.count();

        let mut pending = Vec::new();
        let mut any_of = Vec::new();
        for (name, spec) in &file.fault {
            let kind_spec = spec.what.get_ref();
            if let Err(error) = check_parameters(kind_spec) {
                errors.push(Diagnostic::from_input_error(error, spec.what.span()));
            }
            let mut resolver = EffectResolver {
                file,
                replicas,
                locations,
                used_count,
                errors,
            };
            let mut effect = resolver.resolve_effect(kind_spec);
            if let Some(names) = kind_spec.any_of() {
                if !any_of.is_empty() {
                    let message = "only one fault can have `any_of`";
                    errors.push(Diagnostic::new_with_help(message, names.span(), "use `at`"));
                }
                any_of = effect.independent_locations(locations.used());
                if let Some(&first) = any_of.first() {
                    effect = effect.only_at(first, locations.used());
                }
            }
            let schedule = resolve_schedule(spec).map_err(|error| errors.push(error));
            check_unused_options(spec, errors);
            check_missing_times(spec, errors);
            check_failover_time(spec, errors);

            if let Ok(schedule) = schedule {
                pending.push(PendingFault {
                    name: name.get_ref().clone(),
                    kind: kind_spec.kind(),
                    effect,
                    schedule,
                    each: spec.each.value() == Some(&true),
                    detection_time: detection_time(spec),
                });
            }
        }
        UnresolvedFaults { pending, any_of }
    }

    /// Returns the faults that may affect `namespace`. Excludes only replica faults that don't
    /// target it.
    fn affecting(&self, namespace: NamespaceIx) -> impl Iterator<Item = &PendingFault> {
        self.pending
            .iter()
            .filter(move |fault| match &fault.effect {
                PendingEffect::Resolved(FaultEffect::Replicas { namespaces, .. }) => {
                    namespaces.contains(&namespace)
                }
                _ => true,
            })
    }

    pub(super) fn may_affect(&self, namespace: NamespaceIx) -> bool {
        self.affecting(namespace).next().is_some()
    }

    /// Returns whether any fault can leave a request to `namespace` without a response.
    pub(super) fn can_withhold_responses(&self, namespace: NamespaceIx) -> bool {
        self.affecting(namespace).any(|fault| match &fault.effect {
            PendingEffect::Link { impairment, .. } => {
                !matches!(impairment, LinkImpairment::Slow { .. })
            }
            PendingEffect::Partition(_) => true,
            PendingEffect::Resolved(effect) => effect.can_drop_responses(),
        })
    }

    /// Builds the final fault list once all of the case's `locations` are known.
    pub(super) fn into_faults(self, locations: &[Location]) -> Vec<Fault> {
        let location_count = locations.len();
        let mut faults = Vec::new();
        for fault in &self.pending {
            if fault.each {
                for location in fault.effect.independent_locations(locations) {
                    let effect = fault
                        .effect
                        .only_at(location, locations)
                        .expand(location_count);
                    faults.push(fault.to_fault(effect, Some(location)));
                }
            } else {
                let effect = fault.effect.clone().expand(location_count);
                faults.push(fault.to_fault(effect, None));
            }
        }
        faults
    }
}

impl PendingFault {
    fn to_fault(&self, effect: FaultEffect, location: Option<LocationIx>) -> Fault {
        Fault {
            name: self.name.clone(),
            location,
            kind: self.kind,
            effect,
            schedule: self.schedule.clone(),
            detection_time: self.detection_time,
        }
    }
}

impl PendingEffect {
    /// Returns the locations that fail separately under `each` or `any_of`. Empty if the fault kind
    /// doesn't support those options.
    fn independent_locations(&self, locations: &[Location]) -> Vec<LocationIx> {
        let targets = self.targets().iter().copied();
        targets
            .filter(|&target| self.failure_domain(target, locations) == target)
            .collect()
    }

    /// Returns the target that `target` fails with, which is usually itself. A site outage or a
    /// partition hits a location and its nodes together.
    fn failure_domain(&self, target: LocationIx, locations: &[Location]) -> LocationIx {
        let hits_whole_site = matches!(
            self,
            PendingEffect::Partition(_) | PendingEffect::Resolved(FaultEffect::Site { .. })
        );
        match locations[target].parent {
            Some(parent) if hits_whole_site && self.targets().contains(&parent) => parent,
            _ => target,
        }
    }

    fn targets(&self) -> &[LocationIx] {
        match self {
            PendingEffect::Partition(at)
            | PendingEffect::Resolved(
                FaultEffect::Site { at, .. }
                | FaultEffect::Replicas { at, .. }
                | FaultEffect::Slow { at, .. }
                | FaultEffect::Clock { at, .. },
            ) => at,
            _ => &[],
        }
    }

    /// Returns a copy of this effect that targets only `location`, one of its
    /// `independent_locations`.
    fn only_at(&self, location: LocationIx, locations: &[Location]) -> PendingEffect {
        let mut effect = self.clone();
        if let PendingEffect::Partition(at)
        | PendingEffect::Resolved(
            FaultEffect::Site { at, .. }
            | FaultEffect::Replicas { at, .. }
            | FaultEffect::Slow { at, .. }
            | FaultEffect::Clock { at, .. },
        ) = &mut effect
        {
            at.retain(|&target| self.failure_domain(target, locations) == location);
        }
        effect
    }

    fn expand(self, location_count: usize) -> FaultEffect {
        match self {
            PendingEffect::Link {
                from,
                to,
                one_way,
                impairment,
            } => {
                let from = from.to_mask(location_count);
                let to = to.to_mask(location_count);
                FaultEffect::Link {
                    ends: LinkEnds { from, to, one_way },
                    impairment,
                }
            }
            PendingEffect::Partition(at) => {
                let inside = LinkEndpoint::At(at).to_mask(location_count);
                let outside = inside.iter().map(|is_inside| !is_inside).collect();
                FaultEffect::Link {
                    ends: LinkEnds {
                        from: inside,
                        to: outside,
                        one_way: false,
                    },
                    impairment: LinkImpairment::Down,
                }
            }
            PendingEffect::Resolved(effect) => effect,
        }
    }
}

impl LinkEndpoint {
    /// Returns a mask, indexed by location, that is true for this endpoint's members.
    fn to_mask(&self, location_count: usize) -> Vec<bool> {
        let LinkEndpoint::At(members) = self else {
            return vec![true; location_count];
        };

        let mut is_member = vec![false; location_count];
        for &location in members {
            is_member[location] = true;
        }
        is_member
    }
}

/// Resolves the location and namespace names that a fault targets.
struct EffectResolver<'a, 'spec> {
    file: &'a ScenarioFile,
    /// Replica locations, indexed by namespace.
    replicas: &'a [&'a [LocationIx]],
    locations: &'a mut LocationTable<'spec>,
    /// The number of locations in use before fault resolution. Entries in `locations` at or above
    /// this index aren't part of the case.
    used_count: usize,
    errors: &'a mut Vec<Diagnostic>,
}

impl EffectResolver<'_, '_> {
    fn resolve_effect(&mut self, kind_spec: &FaultKindSpec) -> PendingEffect {
        match kind_spec {
            FaultKindSpec::LinkDown(link) => PendingEffect::Link {
                from: self.resolve_link_end(link.from.as_ref()),
                to: self.resolve_link_end(link.to.as_ref()),
                one_way: link.one_way,
                impairment: LinkImpairment::Down,
            },
            FaultKindSpec::LinkSlow(link) => PendingEffect::Link {
                from: self.resolve_link_end(link.from.as_ref()),
                to: self.resolve_link_end(link.to.as_ref()),
                one_way: link.one_way,
                impairment: LinkImpairment::Slow {
                    added: link.added.unwrap_or(Duration::ZERO),
                    factor: link.factor.unwrap_or(1.0),
                },
            },
            FaultKindSpec::LinkLossy(link) => PendingEffect::Link {
                from: self.resolve_link_end(link.from.as_ref()),
                to: self.resolve_link_end(link.to.as_ref()),
                one_way: link.one_way,
                impairment: LinkImpairment::Lossy(link.share),
            },
            FaultKindSpec::Partition(cut) => {
                PendingEffect::Partition(self.resolve_locations(&cut.at))
            }
            FaultKindSpec::SiteDown(site) => PendingEffect::Resolved(FaultEffect::Site {
                at: (site.at.iter().chain(&site.any_of))
                    .flat_map(|names| self.resolve_locations(names))
                    .collect(),
                disk: site.disk,
                clients: site.clients,
                caches_only: site.caches_only,
            }),
            FaultKindSpec::SiteSlow(site) => PendingEffect::Resolved(FaultEffect::Slow {
                at: self.resolve_locations(&site.at),
                added: site.added.unwrap_or(Duration::ZERO),
                factor: site.factor.unwrap_or(1.0),
                machines: site.machine_count,
            }),
            FaultKindSpec::Clock(clock) => PendingEffect::Resolved(FaultEffect::Clock {
                at: self.resolve_locations(&clock.at),
                ahead: nanos_or_zero(clock.ahead) - nanos_or_zero(clock.behind),
                drift: clock.drift_ppm.unwrap_or(0.0) * 1e-6,
            }),
            FaultKindSpec::ReplicaDown(down) => {
                PendingEffect::Resolved(self.resolve_replicas(down))
            }
            FaultKindSpec::StoreErrors(errors) => {
                PendingEffect::Resolved(FaultEffect::StoreErrors {
                    namespaces: self.resolve_namespaces(&errors.namespaces),
                    error_rate: errors.share,
                })
            }
            FaultKindSpec::ChangesPaused(paused) => {
                PendingEffect::Resolved(FaultEffect::ChangeStreams {
                    namespaces: self.resolve_namespaces(&paused.namespaces),
                })
            }
        }
    }

    /// Resolves `names`, dropping locations that the case doesn't use.
    ///
    /// Unused locations are an error only if `names` matches no location in use. This lets a
    /// scenario apply one fault to several systems deployed in different locations.
    fn resolve_locations(&mut self, names: &Spanned<LocationNames>) -> Vec<LocationIx> {
        let targets = self.locations.resolve(names, self.errors);
        let (used, unused): (Vec<LocationIx>, Vec<LocationIx>) = targets
            .into_iter()
            .partition(|location| location.index() < self.used_count);

        if !used.is_empty() {
            // Roll back the unused locations that `resolve` just added.
            self.locations.truncate(self.used_count);
            return used;
        }

        // These errors abort the case, so `locations` needs no rollback.
        let help = self.list_replicas();
        for location in unused {
            let name = self.locations.name(location);
            let message = format!("`{name}` has no clients, caches or replicas that could fail");
            self.errors
                .push(Diagnostic::new_with_help(message, names.span(), &help));
        }
        Vec::new()
    }

    /// Returns a help message that lists every replica location.
    fn list_replicas(&self) -> String {
        let locations = self.replicas.iter().copied().flatten().unique();
        let mut names = locations.map(|&location| self.locations.name(location));
        format!("the replicas are at {}", names.join(", "))
    }

    /// Resolves a `replica-down` fault to the replicas that match both its location and namespace
    /// filters.
    fn resolve_replicas(&mut self, spec: &ReplicaDownSpec) -> FaultEffect {
        let prior_error_count = self.errors.len();
        let names = spec.at.as_ref().or(spec.any_of.as_ref());
        let targets = names.map(|names| self.resolve_locations(names));
        let candidates = match &spec.namespaces {
            Some(names) => self.resolve_namespaces(names),
            None => self.file.namespace_indices().collect(),
        };

        let mut namespaces = IndexSet::new();
        let mut at = IndexSet::new();
        for &namespace in &candidates {
            for replica in self.replicas[namespace.index()] {
                if targets
                    .as_ref()
                    .is_none_or(|targets| targets.contains(replica))
                {
                    namespaces.insert(namespace);
                    at.insert(*replica);
                }
            }
        }

        if let Some(names) = names
            && at.is_empty()
            && !candidates.is_empty()
            && self.errors.len() == prior_error_count
        {
            self.errors.push(Diagnostic::new_with_help(
                "the fault has no effect: there are no replicas at these locations",
                names.span(),
                "name locations in `replicas`, or use `site-down` to stop caches and clients",
            ));
        }
        FaultEffect::Replicas {
            namespaces: namespaces.into_iter().collect(),
            at: at.into_iter().collect(),
            disk: spec.disk,
            machines: spec.machine_count,
        }
    }

    fn resolve_link_end(&mut self, names: Option<&Spanned<LocationNames>>) -> LinkEndpoint {
        match names {
            Some(names) => LinkEndpoint::At(self.resolve_locations(names)),
            None => LinkEndpoint::Anywhere,
        }
    }

    fn resolve_namespaces(&mut self, names: &[Spanned<String>]) -> Vec<NamespaceIx> {
        let mut namespaces = Vec::new();
        for name in names {
            namespaces.extend(find_namespace(name, self.file, self.errors));
        }
        namespaces
    }
}

fn nanos_or_zero(duration: Option<Duration>) -> f64 {
    duration.unwrap_or(Duration::ZERO).as_nanos() as f64
}

/// Validates kind-specific fault parameters. `EffectResolver` checks names separately.
fn check_parameters(kind_spec: &FaultKindSpec) -> Result<(), InputError> {
    match kind_spec {
        FaultKindSpec::LinkSlow(link) => check_slowdown("link", link.added, link.factor),
        FaultKindSpec::SiteSlow(SlowSiteSpec {
            machine_count: Some(0),
            ..
        })
        | FaultKindSpec::ReplicaDown(ReplicaDownSpec {
            machine_count: Some(0),
            ..
        }) => Err(InputError::new(
            "`machine_count` is 0; it must be at least 1",
        )),
        FaultKindSpec::SiteSlow(SlowSiteSpec {
            machine_count: Some(_),
            added: Some(_),
            ..
        }) => Err(
            InputError::new("`machine_count` and `added` cannot be combined")
                .help("use `factor` to slow some machines, or `added` to delay a whole location"),
        ),
        FaultKindSpec::SiteSlow(site) => check_slowdown("site", site.added, site.factor),
        FaultKindSpec::Clock(clock) => check_clock(clock),
        FaultKindSpec::SiteDown(SiteDownSpec {
            at: Some(_),
            any_of: Some(_),
            ..
        })
        | FaultKindSpec::ReplicaDown(ReplicaDownSpec {
            at: Some(_),
            any_of: Some(_),
            ..
        }) => Err(InputError::new("`at` and `any_of` cannot be combined")
            .help("use `at` for locations that fail together, or `any_of` for one at a time")),
        FaultKindSpec::SiteDown(SiteDownSpec {
            at: None,
            any_of: None,
            ..
        }) => Err(InputError::new("`site-down` needs `at` or `any_of`").help("set at = \"FRA\"")),
        FaultKindSpec::SiteDown(site) if site.caches_only && site.disk == DiskState::Lost => {
            let message = "`disk` has no effect with `caches_only`: replicas keep their data";
            Err(InputError::new(message).help("remove `disk`"))
        }
        FaultKindSpec::ReplicaDown(ReplicaDownSpec {
            namespaces: Some(namespaces),
            ..
        })
        | FaultKindSpec::StoreErrors(StoreErrorsSpec { namespaces, .. })
        | FaultKindSpec::ChangesPaused(PausedChangesSpec { namespaces })
            if namespaces.is_empty() =>
        {
            Err(InputError::new("`namespaces` is empty").help("list at least one namespace"))
        }
        _ => Ok(()),
    }
}

/// Validates a `link-slow` or `site-slow` fault. `target` is the noun to use in error messages.
///
/// Accepts the no-ops `factor = 1` and `added = "0s"` so that a sweep can include a baseline.
fn check_slowdown(
    target: &str,
    added: Option<Duration>,
    factor: Option<f64>,
) -> Result<(), InputError> {
    if added.is_none() && factor.is_none() {
        let message = format!("a slow {target} needs `added` or `factor`");
        return Err(InputError::new(message).help("set added = \"100ms\", or factor = 2"));
    }
    if let Some(factor) = factor
        && !(1.0..=MAX_SLOWDOWN_FACTOR).contains(&factor)
    {
        let message = format!("`factor` is {factor}; it must be from 1 to {MAX_SLOWDOWN_FACTOR}");
        return Err(InputError::new(message));
    }
    Ok(())
}

fn check_clock(clock: &ClockFaultSpec) -> Result<(), InputError> {
    if clock.ahead.is_none() && clock.behind.is_none() && clock.drift_ppm.is_none() {
        let message = "a clock fault needs `ahead`, `behind` or `drift_ppm`";
        return Err(InputError::new(message).help("set ahead = \"100ms\", for example"));
    }
    if let Some(ppm) = clock.drift_ppm
        && !(-MAX_DRIFT_PPM..=MAX_DRIFT_PPM).contains(&ppm)
    {
        let message =
            format!("`drift_ppm` is {ppm}; it must be from -{MAX_DRIFT_PPM} to {MAX_DRIFT_PPM}");
        return Err(InputError::new(message));
    }
    Ok(())
}

/// Resolves a fault's schedule: always active, one-shot, or randomly recurring.
fn resolve_schedule(spec: &FaultSpec) -> Result<FaultSchedule, Diagnostic> {
    if let Some(lasting) = &spec.lasting
        && lasting.get_ref().as_constant() == Some(Duration::ZERO)
    {
        let message = "`for` must be longer than 0s";
        return Err(Diagnostic::unlabeled(message, lasting.span()));
    }
    if let Some(rate) = &spec.rate {
        return resolve_random_schedule(rate, spec);
    }

    if spec.is_steady_state() {
        return Ok(FaultSchedule::Always);
    }

    let length = match &spec.lasting {
        Some(lasting) => lasting.get_ref().as_constant().ok_or_else(|| {
            Diagnostic::new_with_help(
                "a fault that occurs once needs a fixed duration",
                lasting.span(),
                "set a single duration, such as \"30s\", or let the fault recur with `rate`",
            )
        })?,
        None => Duration::MAX,
    };

    let from = Time::ZERO + spec.start.value().copied().unwrap_or_default();
    Ok(FaultSchedule::At {
        from,
        until: if length == Duration::MAX {
            Time::NEVER
        } else {
            from + length
        },
    })
}

fn resolve_random_schedule(
    rate: &Spanned<Rate>,
    spec: &FaultSpec,
) -> Result<FaultSchedule, Diagnostic> {
    if let Some(start) = &spec.start {
        return Err(Diagnostic::new_with_help(
            "`start` and `rate` cannot be combined",
            start.span(),
            "set `start` for a fixed time in all trials, or `rate` for random times",
        ));
    }
    let Some(lasting) = spec.lasting.value() else {
        return Err(Diagnostic::new_with_help(
            "a fault with `rate` needs `for`",
            rate.span(),
            "set how long each occurrence lasts: for = \"30s\"",
        ));
    };

    if rate.get_ref().as_per_second() == 0.0 {
        let message = "`rate` must be greater than 0";
        return Err(Diagnostic::unlabeled(message, rate.span()));
    }
    Ok(FaultSchedule::Random {
        rate: *rate.get_ref(),
        duration: lasting.clone(),
    })
}

/// Returns the delay before other locations notice the fault.
fn detection_time(spec: &FaultSpec) -> Duration {
    spec.detection_time
        .value()
        .copied()
        .unwrap_or(DEFAULT_DETECTION_TIME)
}

/// Rejects options that need a start or end time when the fault is always active.
fn check_missing_times(spec: &FaultSpec, errors: &mut Vec<Diagnostic>) {
    if !spec.is_steady_state() {
        return;
    }
    let kind_spec = spec.what.get_ref();
    let mut reject = |message: &str, span: SourceRange| {
        let help = "set `start` or `for`, or remove it";
        errors.push(Diagnostic::new_with_help(message, span, help));
    };

    if let Some(detection_time) = &spec.detection_time
        && kind_spec.causes_failover()
    {
        let message =
            "`detection_time` has no effect: a fault without timing was detected long ago";
        reject(message, detection_time.span());
    }
    match kind_spec {
        FaultKindSpec::SiteDown(SiteDownSpec { disk, .. })
        | FaultKindSpec::ReplicaDown(ReplicaDownSpec { disk, .. })
            if *disk == DiskState::Lost =>
        {
            let message = "`disk` has no effect: without timing, the replicas never return";
            reject(message, spec.what.span());
        }
        FaultKindSpec::Clock(clock) if clock.drift_ppm.is_some() => {
            let message = "`drift_ppm` has no steady state: the clock error keeps growing";
            reject(message, spec.what.span());
        }
        _ => {}
    }
}

/// Rejects `detection_time` and `each` where they would have no effect.
fn check_unused_options(spec: &FaultSpec, errors: &mut Vec<Diagnostic>) {
    let kind_spec = spec.what.get_ref();
    let kind = kind_spec.name();

    if let Some(detection_time) = &spec.detection_time
        && !kind_spec.causes_failover()
    {
        let message = format!(
            "`detection_time` has no effect: nothing switches to another location after a `{kind}`"
        );
        errors.push(Diagnostic::new_with_help(
            message,
            detection_time.span(),
            "remove it",
        ));
    }

    if let Some(each) = &spec.each
        && *each.get_ref()
    {
        if spec.rate.is_none() {
            errors.push(Diagnostic::new_with_help(
                "`each` needs `rate`: otherwise all locations fail at the same time",
                each.span(),
                "set `rate`, or remove `each`",
            ));
        }
        if !kind_spec.supports_each() {
            let message = format!("`each` has no effect: a `{kind}` has no list of locations");
            errors.push(Diagnostic::new_with_help(message, each.span(), "remove it"));
        }
    }
}

/// Rejects `clients = "next-nearest"` if the fault ends too soon for clients to detect it and fail
/// over.
fn check_failover_time(spec: &FaultSpec, errors: &mut Vec<Diagnostic>) {
    let FaultKindSpec::SiteDown(SiteDownSpec {
        clients: SiteClients::NextNearest,
        ..
    }) = spec.what.get_ref()
    else {
        return;
    };
    // Check only constant durations, since a random or unbounded fault may last long enough to be
    // detected.
    let Some(lasting) = spec.lasting.value().and_then(Dist::as_constant) else {
        return;
    };
    let delay = detection_time(spec);
    // `resolve_schedule` already reports a duration of zero.
    if lasting == Duration::ZERO || lasting > delay {
        return;
    }

    let message = format!(
        "`next-nearest` has no effect: clients detect the fault after {delay}, but it ends after \
         {lasting}"
    );
    if let Some(detection_time) = &spec.detection_time {
        let help = "make `detection_time` shorter than `for`, or remove `clients`";
        errors.push(Diagnostic::new_with_help(
            message,
            detection_time.span(),
            help,
        ));
    } else {
        let help = "set `detection_time` to less than `for`, or remove `clients`";
        errors.push(Diagnostic::new_with_help(message, spec.what.span(), help));
    }
}
