//! Resolves the `[fault.NAME]` tables.

use edgelag_base::{LocationIx, NamespaceIx, Problem, Rate, Span, Spanned, Time};
use edgelag_model::faults::{
    ClientsOfSite, Disk, Fault, FaultEffect, FaultKind, LinkEnds, LinkImpairment, Schedule,
};

use crate::check::names::{check_table_names, find_namespace};
use crate::resolve::locations::LocationTable;
use crate::spec::OptionalValue;
use crate::spec::faults::{
    ClockFaultSpec, FaultKindSpec, FaultSpec, PausedChangesSpec, SiteDownSpec, StoreErrorsSpec,
    StoreSpec,
};
use crate::spec::file::ScenarioFile;
use crate::spec::locations::LocationNames;
use crate::text::Diagnostic;

/// How long other locations take to notice a fault, unless the scenario sets `noticed_after`.
const DEFAULT_DETECTION_DELAY: Span = Span::from_nanos(1_000_000_000);

/// Maximum factor by which a slow link or site multiplies its delays.
const MAX_SLOWDOWN_FACTOR: f64 = 1e6;

/// Maximum drift of a clock in either direction, in parts per million. A clock with the most
/// negative drift stands still.
const MAX_DRIFT_PPM: f64 = 1e6;

/// The faults of a case, with their names resolved.
///
/// [`into_faults`](Self::into_faults) expands the drafts: it turns a fault with `each` into one
/// fault for each location, and each end of a link into one flag for each location. The expanded
/// faults can be large, so they are built only if the case has no errors.
pub(super) struct FaultDrafts {
    drafts: Vec<FaultDraft>,
}

/// One `[fault.NAME]` table, with its names resolved.
struct FaultDraft {
    name: String,
    kind: FaultKind,
    effect: DraftEffect,
    schedule: Schedule,
    /// Whether each location fails independently.
    each: bool,
    detection_delay: Span,
}

/// What a fault does, before the ends of links are expanded.
#[derive(Clone)]
enum DraftEffect {
    Link {
        from: DraftLinkEnd,
        to: DraftLinkEnd,
        one_way: bool,
        impairment: LinkImpairment,
    },
    /// The links between these locations and all others are down.
    CutOff(Vec<LocationIx>),
    /// An effect that needs no expansion, because it does not depend on the number of locations.
    Resolved(FaultEffect),
}

/// One end of a link that a fault affects.
#[derive(Clone)]
enum DraftLinkEnd {
    /// The scenario omits this end, so it includes all locations.
    Anywhere,
    At(Vec<LocationIx>),
}

impl FaultDrafts {
    /// Resolves all `[fault.NAME]` tables. A fault can only affect locations that are already in
    /// `locations`, so the table must contain all locations of the case.
    pub(super) fn resolve(
        file: &ScenarioFile,
        locations: &mut LocationTable,
        errors: &mut Vec<Diagnostic>,
    ) -> FaultDrafts {
        check_table_names(file.fault.keys(), errors);
        let used_count = locations.count();

        let mut drafts = Vec::new();
        for (name, spec) in &file.fault {
            let what = spec.what.get_ref();
            if let Err(problem) = check_parameters(what) {
                errors.push(Diagnostic::from_problem(problem, spec.what.span()));
            }
            let mut resolver = EffectResolver {
                file,
                locations,
                used_count,
                errors,
            };
            let effect = resolver.resolve_effect(what);
            let schedule = resolve_schedule(name, spec, file.horizon_time(), errors);
            check_unused_options(spec, errors);
            check_failover_time(spec, errors);

            if let Some(schedule) = schedule {
                drafts.push(FaultDraft {
                    name: name.get_ref().clone(),
                    kind: what.kind(),
                    effect,
                    schedule,
                    each: spec.each.value() == Some(&true),
                    detection_delay: detection_delay(spec),
                });
            }
        }
        FaultDrafts { drafts }
    }

    pub(super) fn is_empty(&self) -> bool {
        self.drafts.is_empty()
    }

    /// Whether any of the faults can leave operations unanswered.
    pub(super) fn can_withhold_answers(&self) -> bool {
        self.drafts.iter().any(|draft| match &draft.effect {
            DraftEffect::Link { impairment, .. } => {
                !matches!(impairment, LinkImpairment::Slow { .. })
            }
            DraftEffect::CutOff(_) => true,
            DraftEffect::Resolved(effect) => effect.can_withhold_answers(),
        })
    }

    /// Expands the drafts into the faults of a case that has `location_count` locations.
    pub(super) fn into_faults(self, location_count: usize) -> Vec<Fault> {
        let mut faults = Vec::new();
        for draft in &self.drafts {
            if draft.each {
                for &location in draft.effect.independent_locations() {
                    let effect = draft.effect.only_at(location).expand(location_count);
                    faults.push(draft.to_fault(effect, Some(location)));
                }
            } else {
                let effect = draft.effect.clone().expand(location_count);
                faults.push(draft.to_fault(effect, None));
            }
        }
        faults
    }
}

impl FaultDraft {
    fn to_fault(&self, effect: FaultEffect, location: Option<LocationIx>) -> Fault {
        Fault {
            name: self.name.clone(),
            location,
            kind: self.kind,
            effect,
            schedule: self.schedule.clone(),
            detection_delay: self.detection_delay,
        }
    }
}

impl DraftEffect {
    /// The locations that fail independently if the fault has `each`. The list is empty for kinds
    /// of faults that do not support `each`.
    fn independent_locations(&self) -> &[LocationIx] {
        match self {
            DraftEffect::CutOff(at)
            | DraftEffect::Resolved(
                FaultEffect::Site { at, .. }
                | FaultEffect::Slow { at, .. }
                | FaultEffect::Clock { at, .. },
            ) => at,
            _ => &[],
        }
    }

    /// The same effect, restricted to one of its independent locations.
    fn only_at(&self, location: LocationIx) -> DraftEffect {
        let mut effect = self.clone();
        if let DraftEffect::CutOff(at)
        | DraftEffect::Resolved(
            FaultEffect::Site { at, .. }
            | FaultEffect::Slow { at, .. }
            | FaultEffect::Clock { at, .. },
        ) = &mut effect
        {
            *at = vec![location];
        }
        effect
    }

    fn expand(self, location_count: usize) -> FaultEffect {
        match self {
            DraftEffect::Link {
                from,
                to,
                one_way,
                impairment,
            } => {
                let from = from.membership_flags(location_count);
                let to = to.membership_flags(location_count);
                FaultEffect::Link {
                    ends: LinkEnds { from, to, one_way },
                    impairment,
                }
            }
            DraftEffect::CutOff(at) => {
                let inside = DraftLinkEnd::At(at).membership_flags(location_count);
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
            DraftEffect::Resolved(effect) => effect,
        }
    }
}

impl DraftLinkEnd {
    /// For each location of the case, whether it belongs to this end.
    fn membership_flags(&self, location_count: usize) -> Vec<bool> {
        let DraftLinkEnd::At(members) = self else {
            return vec![true; location_count];
        };

        let mut is_member = vec![false; location_count];
        for &location in members {
            is_member[location] = true;
        }
        is_member
    }
}

/// Resolves the names in the effect of a fault.
struct EffectResolver<'a, 'spec> {
    file: &'a ScenarioFile,
    locations: &'a mut LocationTable<'spec>,
    /// The number of locations with clients, caches or replicas. They come first in the table.
    used_count: usize,
    errors: &'a mut Vec<Diagnostic>,
}

impl EffectResolver<'_, '_> {
    fn resolve_effect(&mut self, what: &FaultKindSpec) -> DraftEffect {
        match what {
            FaultKindSpec::LinkDown(link) => DraftEffect::Link {
                from: self.resolve_link_end(link.from.as_ref()),
                to: self.resolve_link_end(link.to.as_ref()),
                one_way: link.one_way,
                impairment: LinkImpairment::Down,
            },
            FaultKindSpec::LinkSlow(link) => DraftEffect::Link {
                from: self.resolve_link_end(link.from.as_ref()),
                to: self.resolve_link_end(link.to.as_ref()),
                one_way: link.one_way,
                impairment: LinkImpairment::Slow {
                    added: link.added.unwrap_or(Span::ZERO),
                    factor: link.factor.unwrap_or(1.0),
                },
            },
            FaultKindSpec::LinkLossy(link) => DraftEffect::Link {
                from: self.resolve_link_end(link.from.as_ref()),
                to: self.resolve_link_end(link.to.as_ref()),
                one_way: link.one_way,
                impairment: LinkImpairment::Lossy(link.share),
            },
            FaultKindSpec::CutOff(cut) => DraftEffect::CutOff(self.resolve_locations(&cut.at)),
            FaultKindSpec::SiteDown(site) => DraftEffect::Resolved(FaultEffect::Site {
                at: self.resolve_locations(&site.at),
                disk: site.disk,
                clients: site.clients,
                caches_only: site.caches_only,
            }),
            FaultKindSpec::SiteSlow(site) => DraftEffect::Resolved(FaultEffect::Slow {
                at: self.resolve_locations(&site.at),
                added: site.added.unwrap_or(Span::ZERO),
                factor: site.factor.unwrap_or(1.0),
            }),
            FaultKindSpec::Clock(clock) => DraftEffect::Resolved(FaultEffect::Clock {
                at: self.resolve_locations(&clock.at),
                ahead: nanos_or_zero(clock.ahead) - nanos_or_zero(clock.behind),
                drift: clock.drift_ppm.unwrap_or(0.0) * 1e-6,
            }),
            FaultKindSpec::StoreDown(store) => DraftEffect::Resolved(FaultEffect::Store(
                self.resolve_namespaces(&store.namespaces),
            )),
            FaultKindSpec::StoreErrors(errors) => DraftEffect::Resolved(FaultEffect::StoreErrors {
                namespaces: self.resolve_namespaces(&errors.namespaces),
                share: errors.share,
            }),
            FaultKindSpec::ChangesPaused(paused) => {
                DraftEffect::Resolved(FaultEffect::ChangeStreams {
                    namespaces: self.resolve_namespaces(&paused.namespaces),
                })
            }
        }
    }

    /// Resolves `names`, and returns only the locations that the case uses.
    ///
    /// It is an error only if none of them is used. A scenario can compare systems that run in
    /// different locations, and one fault may name the locations of all these systems.
    fn resolve_locations(&mut self, names: &Spanned<LocationNames>) -> Vec<LocationIx> {
        let named = self.locations.resolve(names, self.errors);
        let (used, unused): (Vec<LocationIx>, Vec<LocationIx>) = named
            .into_iter()
            .partition(|location| location.index() < self.used_count);

        if !used.is_empty() {
            // Resolving has added the unused locations to the table.
            self.locations.truncate(self.used_count);
            return used;
        }

        // The errors discard the case, so the unused locations can stay in the table.
        for location in unused {
            let name = self.locations.name(location);
            let message = format!("`{name}` has no clients, caches or replicas that could fail");
            self.errors
                .push(Diagnostic::unlabelled(message, names.span()));
        }
        Vec::new()
    }

    fn resolve_link_end(&mut self, names: Option<&Spanned<LocationNames>>) -> DraftLinkEnd {
        match names {
            Some(names) => DraftLinkEnd::At(self.resolve_locations(names)),
            None => DraftLinkEnd::Anywhere,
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

fn nanos_or_zero(span: Option<Span>) -> f64 {
    span.unwrap_or(Span::ZERO).as_nanos() as f64
}

/// Checks the parameters of a kind of fault, apart from the names in them.
fn check_parameters(what: &FaultKindSpec) -> Result<(), Problem> {
    match what {
        FaultKindSpec::LinkSlow(link) => check_slowdown("link", link.added, link.factor),
        FaultKindSpec::SiteSlow(site) => check_slowdown("site", site.added, site.factor),
        FaultKindSpec::Clock(clock) => check_clock(clock),
        FaultKindSpec::SiteDown(site) if site.caches_only && site.disk == Disk::Lost => {
            let message = "`disk` has no effect with `caches_only`: replicas keep their data";
            Err(Problem::new(message).help("remove `disk`"))
        }
        FaultKindSpec::StoreDown(StoreSpec { namespaces })
        | FaultKindSpec::StoreErrors(StoreErrorsSpec { namespaces, .. })
        | FaultKindSpec::ChangesPaused(PausedChangesSpec { namespaces })
            if namespaces.is_empty() =>
        {
            Err(Problem::new("`namespaces` is empty").help("list at least one namespace"))
        }
        _ => Ok(()),
    }
}

/// Checks the parameters of a slow link or a slow site. `target` is the word for it in messages.
///
/// `factor = 1` and `added = "0s"` have no effect, but are allowed: a sweep needs them as its
/// baseline.
fn check_slowdown(target: &str, added: Option<Span>, factor: Option<f64>) -> Result<(), Problem> {
    if added.is_none() && factor.is_none() {
        let message = format!("a slow {target} needs `added` or `factor`");
        return Err(Problem::new(message).help("set added = \"100ms\", or factor = 2"));
    }
    if let Some(factor) = factor
        && !(1.0..=MAX_SLOWDOWN_FACTOR).contains(&factor)
    {
        let message = format!("`factor` is {factor}; it must be from 1 to {MAX_SLOWDOWN_FACTOR}");
        return Err(Problem::new(message));
    }
    Ok(())
}

fn check_clock(clock: &ClockFaultSpec) -> Result<(), Problem> {
    if clock.ahead.is_none() && clock.behind.is_none() && clock.drift_ppm.is_none() {
        let message = "a clock fault needs `ahead`, `behind` or `drift_ppm`";
        return Err(Problem::new(message).help("set ahead = \"100ms\", for example"));
    }
    if let Some(ppm) = clock.drift_ppm
        && !(-MAX_DRIFT_PPM..=MAX_DRIFT_PPM).contains(&ppm)
    {
        let message =
            format!("`drift_ppm` is {ppm}; it must be from -{MAX_DRIFT_PPM} to {MAX_DRIFT_PPM}");
        return Err(Problem::new(message));
    }
    Ok(())
}

/// Resolves when a fault occurs: at a fixed time, or at random times. Returns `None` if an error
/// leaves the schedule undefined.
fn resolve_schedule(
    name: &Spanned<String>,
    spec: &FaultSpec,
    horizon: Time,
    errors: &mut Vec<Diagnostic>,
) -> Option<Schedule> {
    if spec.lasting.get_ref().as_constant() == Some(Span::ZERO) {
        let message = "`for` must be longer than 0s";
        errors.push(Diagnostic::unlabelled(message, spec.lasting.span()));
    }

    let help = "set `at` for a fixed time in all trials, or `rate` for random times";
    match (&spec.at, &spec.rate) {
        (Some(at), None) => resolve_fixed_schedule(at, spec, horizon, errors),
        (None, Some(rate)) => {
            check_rate(rate, horizon, errors);
            Some(Schedule::Drawn {
                rate: *rate.get_ref(),
                duration: spec.lasting.get_ref().clone(),
            })
        }
        (Some(_), Some(_)) => {
            let message = "`at` and `rate` cannot be combined";
            errors.push(Diagnostic::new_with_help(message, name.span(), help));
            None
        }
        (None, None) => {
            let message = "the fault has neither `at` nor `rate`";
            errors.push(Diagnostic::new_with_help(message, name.span(), help));
            None
        }
    }
}

fn resolve_fixed_schedule(
    at: &Spanned<Span>,
    spec: &FaultSpec,
    horizon: Time,
    errors: &mut Vec<Diagnostic>,
) -> Option<Schedule> {
    let from = Time::ZERO + *at.get_ref();
    if from >= horizon {
        let message = "the fault starts after the horizon";
        errors.push(Diagnostic::new(
            message,
            at.span(),
            "must be before the horizon",
        ));
    }

    let Some(lasting) = spec.lasting.get_ref().as_constant() else {
        errors.push(Diagnostic::new_with_help(
            "a fault with `at` needs a fixed duration",
            spec.lasting.span(),
            "set one time, such as \"30s\"; or use `rate` instead of `at`",
        ));
        return None;
    };
    Some(Schedule::At {
        from,
        until: from + lasting,
    })
}

fn check_rate(rate: &Spanned<Rate>, horizon: Time, errors: &mut Vec<Diagnostic>) {
    let per_second = rate.get_ref().as_per_second();
    let expected_count = per_second * horizon.as_nanos() as f64 / 1e9;
    let limit = Fault::MAX_OCCURRENCES;

    if per_second == 0.0 {
        errors.push(Diagnostic::unlabelled(
            "`rate` must be greater than 0",
            rate.span(),
        ));
    } else if expected_count > limit {
        let message = format!(
            "the fault is expected {expected_count:.0} times in a trial; the limit is {limit}"
        );
        errors.push(Diagnostic::unlabelled(message, rate.span()));
    }
}

/// How long other locations take to notice the fault. Scenarios call this `noticed_after`.
fn detection_delay(spec: &FaultSpec) -> Span {
    spec.noticed_after
        .value()
        .copied()
        .unwrap_or(DEFAULT_DETECTION_DELAY)
}

/// Reports options that would have no effect.
fn check_unused_options(spec: &FaultSpec, errors: &mut Vec<Diagnostic>) {
    let what = spec.what.get_ref();
    let kind = what.name();

    if let Some(noticed_after) = &spec.noticed_after
        && !what.causes_failover()
    {
        let message = format!(
            "`noticed_after` has no effect: nothing switches to another location after a `{kind}`"
        );
        errors.push(Diagnostic::new_with_help(
            message,
            noticed_after.span(),
            "remove it",
        ));
    }

    if let Some(each) = &spec.each
        && *each.get_ref()
    {
        if spec.rate.is_none() {
            errors.push(Diagnostic::new_with_help(
                "`each` needs `rate`: with `at`, all locations fail at the same time",
                each.span(),
                "set `rate`, or remove `each`",
            ));
        }
        if !what.supports_each() {
            let message = format!("`each` has no effect: a `{kind}` has no list of locations");
            errors.push(Diagnostic::new_with_help(message, each.span(), "remove it"));
        }
    }
}

/// Reports `clients = "next-nearest"` if the fault ends before the clients notice it, because they
/// then never switch to another location.
fn check_failover_time(spec: &FaultSpec, errors: &mut Vec<Diagnostic>) {
    let FaultKindSpec::SiteDown(SiteDownSpec {
        clients: ClientsOfSite::NextNearest,
        ..
    }) = spec.what.get_ref()
    else {
        return;
    };
    // A random duration may be long enough.
    let Some(lasting) = spec.lasting.get_ref().as_constant() else {
        return;
    };
    let delay = detection_delay(spec);
    // `resolve_schedule` already reports a duration of zero.
    if lasting == Span::ZERO || lasting > delay {
        return;
    }

    let message = format!(
        "`next-nearest` has no effect: clients notice the fault after {delay}, but it ends after \
         {lasting}"
    );
    if let Some(noticed_after) = &spec.noticed_after {
        let help = "make `noticed_after` shorter than `for`, or remove `clients`";
        errors.push(Diagnostic::new_with_help(
            message,
            noticed_after.span(),
            help,
        ));
    } else {
        let help = "set `noticed_after` to less than `for`, or remove `clients`";
        errors.push(Diagnostic::new_with_help(message, spec.what.span(), help));
    }
}
