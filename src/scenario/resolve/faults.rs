//! Resolves the `[fault.NAME]` tables.

use crate::check::names::{check_table_names, find_namespace};
use crate::resolve::locations::LocationTable;
use crate::spec::OptionalValue;
use crate::spec::faults::{
    ClockFaultSpec, FaultKindSpec, FaultSpec, PausedChangesSpec, SiteDownSpec, StoreSpec,
};
use crate::spec::file::ScenarioFile;
use crate::spec::locations::LocationNames;
use crate::text::Diagnostic;
use edgelag_core::base::{LocationIx, NamespaceIx, Problem, Rate, Span, Spanned, Time};
use edgelag_core::model::faults::{
    ClientsOfSite, Disk, Fault, FaultEffect, LinkEnds, LinkImpairment, Schedule,
};

/// Default delay until others notice a fault.
const DEFAULT_DETECTION_DELAY: Span = Span::from_nanos(1_000_000_000);

/// The faults of a case, with their names resolved.
///
/// They are not expanded yet: a fault with `each` becomes one for each location, and a link has a
/// flag for each location of the case. That is worth doing only if the case has no errors.
pub(super) struct FaultDrafts {
    drafts: Vec<FaultDraft>,
}

struct FaultDraft {
    name: String,
    kind: &'static str,
    effect: DraftEffect,
    schedule: Schedule,
    /// Whether each location fails independently.
    each: bool,
    detection_delay: Span,
}

#[derive(Clone)]
enum DraftEffect {
    Link {
        /// An end that is `None` stands for all locations.
        from: Option<Vec<LocationIx>>,
        to: Option<Vec<LocationIx>>,
        one_way: bool,
        harm: LinkImpairment,
    },
    /// The links between these locations and all others are down.
    CutOff(Vec<LocationIx>),
    /// An effect that does not depend on the number of locations.
    Complete(FaultEffect),
}

impl FaultDrafts {
    /// Call this after everything else that names locations, because a fault does not add any.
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
            let effect = EffectResolver {
                file,
                locations,
                used_count,
                errors,
            }
            .effect(what);
            let schedule = resolve_schedule(name, spec, file.horizon_time(), errors);
            check_unused_options(spec, errors);
            check_failover_time(spec, errors);

            if let Some(schedule) = schedule {
                drafts.push(FaultDraft {
                    name: name.get_ref().clone(),
                    kind: what.name(),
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
    pub(super) fn can_fail_operations(&self) -> bool {
        self.drafts.iter().any(|draft| match &draft.effect {
            DraftEffect::Link { harm, .. } => !matches!(harm, LinkImpairment::Slow { .. }),
            DraftEffect::CutOff(_) => true,
            DraftEffect::Complete(effect) => effect.can_fail_operations(),
        })
    }

    /// The faults of a case with this number of locations.
    pub(super) fn finish(self, location_count: usize) -> Vec<Fault> {
        let mut faults = Vec::new();
        for draft in &self.drafts {
            if draft.each {
                for &location in draft.effect.locations() {
                    let effect = draft.effect.only_at(location).finish(location_count);
                    faults.push(draft.to_fault(effect, Some(location)));
                }
            } else {
                let effect = draft.effect.clone().finish(location_count);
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
    /// The locations that can fail independently; none for kinds that do not support `each`.
    fn locations(&self) -> &[LocationIx] {
        match self {
            DraftEffect::CutOff(at)
            | DraftEffect::Complete(
                FaultEffect::Site { at, .. }
                | FaultEffect::Slow { at, .. }
                | FaultEffect::Clock { at, .. },
            ) => at,
            _ => &[],
        }
    }

    /// The same effect at only one of its [`locations`](Self::locations).
    fn only_at(&self, location: LocationIx) -> DraftEffect {
        let mut effect = self.clone();
        if let DraftEffect::CutOff(at)
        | DraftEffect::Complete(
            FaultEffect::Site { at, .. }
            | FaultEffect::Slow { at, .. }
            | FaultEffect::Clock { at, .. },
        ) = &mut effect
        {
            *at = vec![location];
        }
        effect
    }

    fn finish(self, location_count: usize) -> FaultEffect {
        match self {
            DraftEffect::Link {
                from,
                to,
                one_way,
                harm,
            } => {
                let from = link_end(from.as_deref(), location_count);
                let to = link_end(to.as_deref(), location_count);
                FaultEffect::Link {
                    ends: LinkEnds { from, to, one_way },
                    harm,
                }
            }
            DraftEffect::CutOff(at) => {
                let inside = link_end(Some(&at), location_count);
                let outside = inside.iter().map(|is_inside| !is_inside).collect();
                FaultEffect::Link {
                    ends: LinkEnds {
                        from: inside,
                        to: outside,
                        one_way: false,
                    },
                    harm: LinkImpairment::Down,
                }
            }
            DraftEffect::Complete(effect) => effect,
        }
    }
}

/// For each location, whether it is one of `members`. `None` stands for all.
fn link_end(members: Option<&[LocationIx]>, location_count: usize) -> Vec<bool> {
    let Some(members) = members else {
        return vec![true; location_count];
    };

    let mut is_member = vec![false; location_count];
    for &location in members {
        is_member[location] = true;
    }
    is_member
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
    fn effect(&mut self, what: &FaultKindSpec) -> DraftEffect {
        match what {
            FaultKindSpec::LinkDown(link) => DraftEffect::Link {
                from: self.optional_locations(link.from.as_ref()),
                to: self.optional_locations(link.to.as_ref()),
                one_way: link.one_way,
                harm: LinkImpairment::Down,
            },
            FaultKindSpec::LinkSlow(link) => DraftEffect::Link {
                from: self.optional_locations(link.from.as_ref()),
                to: self.optional_locations(link.to.as_ref()),
                one_way: link.one_way,
                harm: LinkImpairment::Slow {
                    added: link.added.unwrap_or(Span::ZERO),
                    factor: link.factor.unwrap_or(1.0),
                },
            },
            FaultKindSpec::LinkLossy(link) => DraftEffect::Link {
                from: self.optional_locations(link.from.as_ref()),
                to: self.optional_locations(link.to.as_ref()),
                one_way: link.one_way,
                harm: LinkImpairment::Lossy(link.share),
            },
            FaultKindSpec::CutOff(cut) => DraftEffect::CutOff(self.locations(&cut.at)),
            FaultKindSpec::SiteDown(site) => DraftEffect::Complete(FaultEffect::Site {
                at: self.locations(&site.at),
                disk: site.disk,
                clients: site.clients,
                caches_only: site.caches_only,
            }),
            FaultKindSpec::SiteSlow(site) => DraftEffect::Complete(FaultEffect::Slow {
                at: self.locations(&site.at),
                added: site.added.unwrap_or(Span::ZERO),
                factor: site.factor.unwrap_or(1.0),
            }),
            FaultKindSpec::Clock(clock) => DraftEffect::Complete(FaultEffect::Clock {
                at: self.locations(&clock.at),
                ahead: nanos_or_zero(clock.ahead) - nanos_or_zero(clock.behind),
                gained: clock.drift_ppm.unwrap_or(0.0) * 1e-6,
            }),
            FaultKindSpec::PurgeLoss(loss) => DraftEffect::Complete(FaultEffect::Purges {
                to: self.optional_locations(loss.to.as_ref()),
                share: loss.share,
            }),
            FaultKindSpec::StoreDown(store) => {
                DraftEffect::Complete(FaultEffect::Store(self.namespaces(&store.namespaces)))
            }
            FaultKindSpec::ChangesPaused(paused) => {
                DraftEffect::Complete(FaultEffect::ChangeStreams {
                    namespaces: self.namespaces(&paused.namespaces),
                })
            }
        }
    }

    /// Those of the named locations that the case uses. One is enough: the systems that a scenario
    /// compares may use different ones.
    fn locations(&mut self, names: &Spanned<LocationNames>) -> Vec<LocationIx> {
        let named = self.locations.resolve(names, self.errors);
        let (used, unused): (Vec<LocationIx>, Vec<LocationIx>) = named
            .into_iter()
            .partition(|location| location.index() < self.used_count);

        if used.is_empty() {
            for location in unused {
                let name = self.locations.name(location);
                let message =
                    format!("`{name}` has no clients, caches or replicas that could fail");
                self.errors
                    .push(Diagnostic::unlabelled(message, names.span()));
            }
        } else {
            self.locations.truncate(self.used_count);
        }
        used
    }

    fn optional_locations(
        &mut self,
        names: Option<&Spanned<LocationNames>>,
    ) -> Option<Vec<LocationIx>> {
        names.map(|names| self.locations(names))
    }

    fn namespaces(&mut self, names: &[Spanned<String>]) -> Vec<NamespaceIx> {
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
        | FaultKindSpec::ChangesPaused(PausedChangesSpec { namespaces })
            if namespaces.is_empty() =>
        {
            Err(Problem::new("`namespaces` is empty").help("list at least one namespace"))
        }
        _ => Ok(()),
    }
}

/// Checks a slow link or site, which messages call `target`. Values without effect are allowed as
/// the baseline of a sweep.
fn check_slowdown(target: &str, added: Option<Span>, factor: Option<f64>) -> Result<(), Problem> {
    if added.is_none() && factor.is_none() {
        let message = format!("a slow {target} needs `added` or `factor`");
        return Err(Problem::new(message).help("set added = \"100ms\", or factor = 2"));
    }
    if let Some(factor) = factor
        && !(1.0..=1_000_000.0).contains(&factor)
    {
        let message = format!("`factor` is {factor}; it must be from 1 to 1000000");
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
        && !(-1e6..=1e6).contains(&ppm)
    {
        let message = format!("`drift_ppm` is {ppm}; it must be from -1000000 to 1000000");
        return Err(Problem::new(message));
    }
    Ok(())
}

/// When the fault with this name occurs; `None` after an error.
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

    let message = match (&spec.at, &spec.rate) {
        (Some(at), None) => return fixed_schedule(at, spec, horizon, errors),
        (None, Some(rate)) => {
            check_rate(rate, horizon, errors);
            return Some(Schedule::Drawn {
                rate: *rate.get_ref(),
                lasting: spec.lasting.get_ref().clone(),
            });
        }
        (Some(_), Some(_)) => "`at` and `rate` cannot be combined",
        (None, None) => "the fault has neither `at` nor `rate`",
    };
    let help = "set `at` for a fixed time in all trials, or `rate` for random times";
    errors.push(Diagnostic::new_with_help(message, name.span(), help));
    None
}

fn fixed_schedule(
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
    let expected = per_second * horizon.as_nanos() as f64 / 1e9;
    let limit = Fault::MAX_OCCURRENCES;

    if per_second == 0.0 {
        errors.push(Diagnostic::unlabelled(
            "`rate` must be greater than 0",
            rate.span(),
        ));
    } else if expected > limit {
        let message =
            format!("the fault is expected {expected:.0} times in a trial; the limit is {limit}");
        errors.push(Diagnostic::unlabelled(message, rate.span()));
    }
}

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

/// Reports clients that would switch to another location only after the fault.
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
    // A duration of zero has an error of its own.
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
