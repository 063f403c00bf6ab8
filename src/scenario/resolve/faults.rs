//! Resolves faults.

use indexmap::IndexMap;

use crate::check::names::check_table_names;
use crate::resolve::locations::Locations;
use crate::spec::faults::{
    ClockFaultSpec, FaultKindSpec, FaultSpec, PausedChangesSpec, SiteDownSpec, StoreSpec,
};
use crate::spec::location_names::LocationNames;
use crate::text::Diagnostic;
use edgelag_core::base::{LocationIx, NamespaceIx, Span, Spanned, Time};
use edgelag_core::model::faults::{
    ClientsOfSite, Disk, Fault, FaultEffect, LinkEnds, LinkImpairment, Schedule,
};

/// Faults whose own locations are resolved, before all locations of the case are known.
pub(crate) struct Drafts(Vec<Draft>);

/// A fault whose own locations are resolved.
struct Draft {
    name: String,
    kind: &'static str,
    effect: DraftEffect,
    schedule: Schedule,
    /// Whether each location fails independently.
    each: bool,
    noticed_after: Span,
}

/// The effect of a fault, as far as it does not depend on the number of locations.
enum DraftEffect {
    Link {
        from: Option<Vec<LocationIx>>,
        to: Option<Vec<LocationIx>>,
        one_way: bool,
        harm: LinkImpairment,
    },
    CutOff(Vec<LocationIx>),
    Other(FaultEffect),
}

/// Default delay until others notice a fault.
const NOTICED_AFTER: Span = Span::from_nanos(1_000_000_000);

/// What the resolution of faults depends on.
struct FaultContext<'a, 'p> {
    places: &'a mut Locations<'p>,
    /// The number of locations with clients, caches or replicas.
    used: usize,
    /// The names of all namespaces.
    namespaces: Vec<&'a str>,
    horizon: Time,
}

/// Reads the faults of a scenario. Called after everything else that names locations, because a
/// fault does not add any.
pub(crate) fn faults<'a>(
    specs: &IndexMap<Spanned<String>, FaultSpec>,
    places: &'a mut Locations<'_>,
    namespaces: Vec<&'a str>,
    horizon: Time,
    errors: &mut Vec<Diagnostic>,
) -> Drafts {
    check_table_names(specs.keys(), errors);
    let used = places.used.len();
    let mut context = FaultContext {
        places,
        used,
        namespaces,
        horizon,
    };
    let mut drafts = Vec::new();
    for (name, spec) in specs {
        let (kind, effect) = context.resolve_effect(&spec.what, errors);
        let schedule = context.resolve_schedule(spec, name, errors);
        check_unused_options(spec, kind, errors);
        check_failover_time(spec, errors);
        if let (Some(effect), Some(schedule)) = (effect, schedule) {
            let noticed_after = spec
                .noticed_after
                .as_ref()
                .map_or(NOTICED_AFTER, |after| *after.get_ref());
            let each = spec.each.as_ref().is_some_and(|each| *each.get_ref());
            drafts.push(Draft {
                name: name.get_ref().clone(),
                kind,
                effect,
                schedule,
                each,
                noticed_after,
            });
        }
    }
    Drafts(drafts)
}

/// Reports options that would have no effect.
fn check_unused_options(spec: &FaultSpec, kind: &'static str, errors: &mut Vec<Diagnostic>) {
    let is_noticed = matches!(kind, "link-down" | "cut-off" | "site-down" | "store-down");
    if let Some(after) = spec.noticed_after.as_ref().filter(|_| !is_noticed) {
        let problem = format!(
            "`noticed_after` has no effect: nothing switches to another location after a `{kind}`"
        );
        errors.push(Diagnostic::at(problem, after.span(), "remove it"));
    }
    let Some(each) = spec.each.as_ref().filter(|each| *each.get_ref()) else {
        return;
    };
    if spec.rate.is_none() {
        let problem = "`each` needs `rate`: with `at`, all locations fail at the same time";
        errors.push(Diagnostic::at(
            problem,
            each.span(),
            "set `rate`, or remove `each`",
        ));
    }
    if !matches!(kind, "cut-off" | "site-down" | "site-slow" | "clock") {
        let problem = format!("`each` has no effect: a `{kind}` has no list of locations");
        errors.push(Diagnostic::at(problem, each.span(), "remove it"));
    }
}

/// Reports clients that would switch to another location only after the fault. A random duration
/// may be long enough, so it is not reported.
fn check_failover_time(spec: &FaultSpec, errors: &mut Vec<Diagnostic>) {
    let FaultKindSpec::SiteDown(SiteDownSpec {
        clients: ClientsOfSite::NextNearest,
        ..
    }) = spec.what.get_ref()
    else {
        return;
    };
    let after = spec
        .noticed_after
        .as_ref()
        .map_or(NOTICED_AFTER, |after| *after.get_ref());
    let lasting = spec.lasting.get_ref().as_constant();
    let Some(lasting) = lasting.filter(|&lasting| lasting > Span::ZERO && lasting <= after) else {
        return;
    };
    let problem = format!(
        "`next-nearest` has no effect: clients notice the fault after {after}, but it ends after {lasting}"
    );
    let (place, help) = match &spec.noticed_after {
        Some(after) => (
            after.span(),
            "make `noticed_after` shorter than `for`, or remove `clients`",
        ),
        None => (
            spec.what.span(),
            "set `noticed_after` to less than `for`, or remove `clients`",
        ),
    };
    errors.push(Diagnostic::at(problem, place, help));
}

impl FaultContext<'_, '_> {
    /// Resolves names of locations, at least one of which must be among the first `used`: systems
    /// may use different ones.
    fn locations(
        &mut self,
        names: &Spanned<LocationNames>,
        errors: &mut Vec<Diagnostic>,
    ) -> Vec<LocationIx> {
        let (indices, unused): (Vec<LocationIx>, Vec<LocationIx>) = self
            .places
            .names(names, errors)
            .into_iter()
            .partition(|location| location.index() < self.used);
        if !indices.is_empty() {
            self.places.truncate(self.used);
            return indices;
        }
        errors.extend(unused.iter().map(|location| {
            let name = &self.places.used[*location].name;
            let problem = format!("`{name}` has no clients, caches or replicas that could fail");
            Diagnostic::new(problem, names.span(), "")
        }));
        unused
    }

    fn resolve_effect(
        &mut self,
        spec: &Spanned<FaultKindSpec>,
        errors: &mut Vec<Diagnostic>,
    ) -> (&'static str, Option<DraftEffect>) {
        let mut invalid = Vec::new();
        let (kind, effect, problem) = match spec.get_ref() {
            FaultKindSpec::LinkDown(ends) => {
                let effect = self.link(
                    &ends.from,
                    &ends.to,
                    &mut invalid,
                    (ends.one_way, LinkImpairment::Down),
                );
                ("link-down", effect, None)
            }
            FaultKindSpec::LinkSlow(slow) => {
                let (added, factor, problem) = parse_slowdown("link", slow.added, slow.factor);
                let harm = LinkImpairment::Slow { added, factor };
                let effect = self.link(&slow.from, &slow.to, &mut invalid, (slow.one_way, harm));
                ("link-slow", effect, problem)
            }
            FaultKindSpec::LinkLossy(lossy) => {
                let harm = LinkImpairment::Lossy(lossy.share);
                let effect = self.link(&lossy.from, &lossy.to, &mut invalid, (lossy.one_way, harm));
                ("link-lossy", effect, None)
            }
            FaultKindSpec::CutOff(cut) => (
                "cut-off",
                DraftEffect::CutOff(self.locations(&cut.at, &mut invalid)),
                None,
            ),
            FaultKindSpec::SiteDown(site) => {
                let at = self.locations(&site.at, &mut invalid);
                let (disk, clients, caches_only) = (site.disk, site.clients, site.caches_only);
                let error = problem_if(
                    caches_only && disk == Disk::Lost,
                    "`disk` has no effect with `caches_only`: replicas keep their data",
                    "remove `disk`",
                );
                (
                    "site-down",
                    DraftEffect::Other(FaultEffect::Site {
                        at,
                        disk,
                        clients,
                        caches_only,
                    }),
                    error,
                )
            }
            FaultKindSpec::SiteSlow(slow) => {
                let (added, factor, problem) = parse_slowdown("site", slow.added, slow.factor);
                let at = self.locations(&slow.at, &mut invalid);
                (
                    "site-slow",
                    DraftEffect::Other(FaultEffect::Slow { at, added, factor }),
                    problem,
                )
            }
            FaultKindSpec::Clock(clock) => {
                let at = self.locations(&clock.at, &mut invalid);
                let (effect, problem) = resolve_clock_fault(clock, at);
                ("clock", DraftEffect::Other(effect), problem)
            }
            FaultKindSpec::PurgeLoss(loss) => {
                let to = loss
                    .to
                    .as_ref()
                    .map(|names| self.locations(names, &mut invalid));
                (
                    "purge-loss",
                    DraftEffect::Other(FaultEffect::Purges {
                        to,
                        share: loss.share,
                    }),
                    None,
                )
            }
            FaultKindSpec::StoreDown(StoreSpec { namespaces }) => {
                let (named, problem) = self.namespaces(namespaces, &mut invalid);
                (
                    "store-down",
                    DraftEffect::Other(FaultEffect::Store(named)),
                    problem,
                )
            }
            FaultKindSpec::ChangesPaused(PausedChangesSpec { namespaces }) => {
                let (named, problem) = self.namespaces(namespaces, &mut invalid);
                (
                    "changes-paused",
                    DraftEffect::Other(FaultEffect::ChangeStreams { namespaces: named }),
                    problem,
                )
            }
        };
        errors.extend(problem.map(|(text, help)| Diagnostic::at(text, spec.span(), help)));
        let is_valid = invalid.is_empty();
        errors.extend(invalid);
        (kind, is_valid.then_some(effect))
    }

    fn link(
        &mut self,
        from: &Option<Spanned<LocationNames>>,
        to: &Option<Spanned<LocationNames>>,
        errors: &mut Vec<Diagnostic>,
        (one_way, harm): (bool, LinkImpairment),
    ) -> DraftEffect {
        let mut end = |end: &Option<Spanned<LocationNames>>| {
            end.as_ref().map(|names| self.locations(names, errors))
        };
        let (from, to) = (end(from), end(to));
        DraftEffect::Link {
            from,
            to,
            one_way,
            harm,
        }
    }

    fn namespaces(
        &self,
        names: &[Spanned<String>],
        errors: &mut Vec<Diagnostic>,
    ) -> (Vec<NamespaceIx>, Problem) {
        let named = names
            .iter()
            .filter_map(|name| self.namespace(name, errors))
            .collect();
        (
            named,
            problem_if(
                names.is_empty(),
                "`namespaces` is empty",
                "list at least one namespace",
            ),
        )
    }

    fn namespace(
        &self,
        name: &Spanned<String>,
        errors: &mut Vec<Diagnostic>,
    ) -> Option<NamespaceIx> {
        let namespace = name.get_ref();
        let position = self.namespaces.iter().position(|known| known == namespace);
        if position.is_none() {
            errors.push(super::unknown_namespace(
                namespace,
                name.span(),
                &self.namespaces,
            ));
        }
        position.map(NamespaceIx::from_position)
    }

    fn resolve_schedule(
        &self,
        spec: &FaultSpec,
        name: &Spanned<String>,
        errors: &mut Vec<Diagnostic>,
    ) -> Option<Schedule> {
        let lasting = spec.lasting.get_ref();
        if lasting.as_constant() == Some(Span::ZERO) {
            errors.push(Diagnostic::new(
                "`for` must be longer than 0s",
                spec.lasting.span(),
                "",
            ));
        }
        match (&spec.at, &spec.rate) {
            (Some(at), None) => {
                let from = Time::ZERO + *at.get_ref();
                if from >= self.horizon {
                    let problem = "the fault starts after the horizon";
                    errors.push(Diagnostic::new(
                        problem,
                        at.span(),
                        "must be before the horizon",
                    ));
                }
                let Some(lasting) = lasting.as_constant() else {
                    let problem = "a fault with `at` needs a fixed duration";
                    let help = "set one time, such as \"30s\"; or use `rate` instead of `at`";
                    errors.push(Diagnostic::at(problem, spec.lasting.span(), help));
                    return None;
                };
                Some(Schedule::At {
                    from,
                    until: from + lasting,
                })
            }
            (None, Some(rate)) => {
                let per_second = rate.get_ref().as_per_second();
                let expected = per_second * self.horizon.as_nanos() as f64 / 1e9;
                if per_second == 0.0 {
                    errors.push(Diagnostic::new(
                        "`rate` must be greater than 0",
                        rate.span(),
                        "",
                    ));
                } else if expected > Fault::MAX_OCCURRENCES {
                    let limit = Fault::MAX_OCCURRENCES;
                    let problem = format!(
                        "the fault is expected {expected:.0} times in a trial; the limit is {limit}"
                    );
                    errors.push(Diagnostic::new(problem, rate.span(), ""));
                }
                Some(Schedule::Drawn {
                    rate: *rate.get_ref(),
                    lasting: lasting.clone(),
                })
            }
            (at, _) => {
                let problem = match at {
                    Some(_) => "`at` and `rate` cannot be combined",
                    None => "the fault has neither `at` nor `rate`",
                };
                let help = "set `at` for a fixed time in all trials, or `rate` for random times";
                errors.push(Diagnostic::at(problem, name.span(), help));
                None
            }
        }
    }
}

impl Drafts {
    /// Whether any of the faults can leave operations unanswered.
    pub(crate) fn lose(&self) -> bool {
        self.0.iter().any(|draft| match &draft.effect {
            DraftEffect::Link { harm, .. } => !matches!(harm, LinkImpairment::Slow { .. }),
            DraftEffect::CutOff(_) => true,
            DraftEffect::Other(effect) => effect.can_fail_operations(),
        })
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The faults of a case with this number of locations.
    pub(crate) fn resolve(self, locations: usize) -> Vec<Fault> {
        self.0
            .into_iter()
            .flat_map(|draft| draft.resolve(locations))
            .collect()
    }
}

impl Draft {
    fn resolve(self, locations: usize) -> Vec<Fault> {
        let Draft {
            name,
            kind,
            effect,
            schedule,
            each,
            noticed_after,
        } = self;
        let flags = |at: &[LocationIx]| {
            let mut flags = vec![false; locations];
            at.iter().for_each(|location| flags[*location] = true);
            flags
        };
        let fault = |effect, location| {
            let (name, schedule) = (name.clone(), schedule.clone());
            Fault {
                name,
                location,
                kind,
                effect,
                schedule,
                detection_delay: noticed_after,
            }
        };
        let cut_off = |at: &[LocationIx]| {
            let from = flags(at);
            let to = from.iter().map(|inside| !inside).collect();
            FaultEffect::Link {
                ends: LinkEnds {
                    from,
                    to,
                    one_way: false,
                },
                harm: LinkImpairment::Down,
            }
        };
        // One fault at all locations, or one at each.
        let faults = |at: Vec<LocationIx>, effect_at: &dyn Fn(Vec<LocationIx>) -> FaultEffect| {
            if each {
                at.into_iter()
                    .map(|location| fault(effect_at(vec![location]), Some(location)))
                    .collect()
            } else {
                vec![fault(effect_at(at), None)]
            }
        };
        match effect {
            DraftEffect::Link {
                from,
                to,
                one_way,
                harm,
            } => {
                let end = |end: Option<Vec<_>>| {
                    end.map_or_else(|| vec![true; locations], |at| flags(&at))
                };
                let ends = LinkEnds {
                    from: end(from),
                    to: end(to),
                    one_way,
                };
                vec![fault(FaultEffect::Link { ends, harm }, None)]
            }
            DraftEffect::CutOff(at) => faults(at, &|at| cut_off(&at)),
            DraftEffect::Other(FaultEffect::Site {
                at,
                disk,
                clients,
                caches_only,
            }) => faults(at, &|at| FaultEffect::Site {
                at,
                disk,
                clients,
                caches_only,
            }),
            DraftEffect::Other(FaultEffect::Slow { at, added, factor }) => {
                faults(at, &|at| FaultEffect::Slow { at, added, factor })
            }
            DraftEffect::Other(FaultEffect::Clock { at, ahead, gained }) => {
                faults(at, &|at| FaultEffect::Clock { at, ahead, gained })
            }
            DraftEffect::Other(effect) => vec![fault(effect, None)],
        }
    }
}

/// The error in a fault, and its help line.
type Problem = Option<(String, &'static str)>;

fn problem(message: &str, help: &'static str) -> Problem {
    Some((message.to_owned(), help))
}

fn problem_if(is_wrong: bool, message: &str, help: &'static str) -> Problem {
    if is_wrong {
        problem(message, help)
    } else {
        None
    }
}

/// The delay and factor of a slow link or site. Values without effect are allowed as the baseline
/// of a sweep.
fn parse_slowdown(kind: &str, added: Option<Span>, factor: Option<f64>) -> (Span, f64, Problem) {
    let problem = match factor {
        None if added.is_none() => problem(
            &format!("a slow {kind} needs `added` or `factor`"),
            "set added = \"100ms\", or factor = 2",
        ),
        Some(factor) if !(1.0..=1_000_000.0).contains(&factor) => problem(
            &format!("`factor` is {factor}; it must be from 1 to 1000000"),
            "",
        ),
        _ => None,
    };
    (added.unwrap_or(Span::ZERO), factor.unwrap_or(1.0), problem)
}

fn resolve_clock_fault(clock: &ClockFaultSpec, at: Vec<LocationIx>) -> (FaultEffect, Problem) {
    let &ClockFaultSpec {
        ahead,
        behind,
        drift_ppm,
        ..
    } = clock;
    let nanos = |step: Option<Span>| step.unwrap_or(Span::ZERO).as_nanos() as f64;
    let problem = match drift_ppm {
        None if ahead.is_none() && behind.is_none() => problem(
            "a clock fault needs `ahead`, `behind` or `drift_ppm`",
            "set ahead = \"100ms\", for example",
        ),
        Some(ppm) if !(-1e6..=1e6).contains(&ppm) => problem(
            &format!("`drift_ppm` is {ppm}; it must be from -1000000 to 1000000"),
            "",
        ),
        _ => None,
    };
    let (ahead, gained) = (
        nanos(ahead) - nanos(behind),
        drift_ppm.unwrap_or(0.0) * 1e-6,
    );
    (FaultEffect::Clock { at, ahead, gained }, problem)
}
