//! Loads a scenario: layers it over what it extends, applies settings, and resolves its cases.

pub(crate) mod base;
pub(crate) mod content;
pub(crate) mod equal_workloads;
pub(crate) mod misspelt_tables;
pub(crate) mod play;
pub(crate) mod provenance;
pub(crate) mod single_case;
pub(crate) mod sweep;
mod system_parts;
pub(crate) mod systems;
pub(crate) mod traffic_layering;
pub(crate) mod uncertain;
pub(crate) mod variants;
pub(crate) mod warnings;
pub(crate) mod workloads;

use crate::check::size_limits::{check_counts, check_total_size};
use crate::check::warnings::overload::set_mean_busy;
use crate::check::warnings::percentiles::unsure_percentiles;
use crate::load::content::{ContentHash, FileHashes};
use crate::load::misspelt_tables::TableNames;
use crate::load::play::{PlaySetting, take_settings};
use crate::resolve::unknown_names::with_unknown_names;
use crate::resolve::{Common, resolve, traces};
use crate::spec::file::{LimitsSpec, ScenarioFile};
use crate::text::{Diagnostic, Diagnostics, Document, Failure, Files, split_assignment};
use edgelag_core::base::Bytes;
use edgelag_core::case::{Axis, Case};
use edgelag_core::model::replication::CustomPolicies;

pub(crate) use base::{CHOICES, keys_not_merged, layer_over, layered, read_base};

/// A loaded scenario.
#[derive(Debug)]
pub struct Scenario {
    /// Its title, in one line; may be empty.
    pub title: String,
    /// Its question, in one line, from the comment at the top of the text; may be empty.
    pub question: String,
    /// Its cases: the points of a sweep in order, the variants, or the whole scenario.
    pub cases: Vec<Case>,
    /// The swept keys, the fastest-varying one last; empty without a sweep.
    pub axes: Vec<Axis>,
    /// The variants, in the order of `cases`; empty if nothing is compared.
    pub variants: Vec<Variant>,
    /// The merged text; empty if several scenarios are compared, as each variant then has its own.
    pub resolved: String,
    /// A hash of everything that the results depend on.
    pub content: ContentHash,
    /// The settings that the playground shows first.
    pub play: Vec<PlaySetting>,
    /// Notes to show before a comparison of the variants.
    pub notes: Vec<String>,
    /// Warnings about settings, and about how the variants were put together.
    pub(crate) setting_warnings: Vec<String>,
    /// Maximum memory of the run.
    pub max_memory: Bytes,
}

/// One variant of a comparison, as a scenario of its own.
#[derive(Clone, Debug)]
pub struct Variant {
    /// Its name: of the variant, or of the scenario file.
    pub name: String,
    /// The merged text, with the seed and the number of trials of the comparison.
    pub resolved: String,
}

/// The text of a scenario, not yet parsed.
#[derive(Clone, Copy)]
pub struct SourceText<'a> {
    /// The name of its results.
    pub name: &'a str,
    /// Its path, as the user wrote it.
    pub path: &'a str,
    /// The text.
    pub bytes: &'a [u8],
    /// Opens files by their path relative to the scenario.
    pub files: &'a Files<'a>,
}

impl Scenario {
    /// A scenario without variants.
    pub(crate) fn of(
        title: String,
        mut cases: Vec<Case>,
        resolved: String,
        limits: LimitsSpec,
    ) -> Scenario {
        traces::share_content(&mut cases);
        cases.iter_mut().for_each(set_mean_busy);
        Scenario {
            title,
            question: String::new(),
            cases,
            axes: Vec::new(),
            variants: Vec::new(),
            resolved,
            content: ContentHash::default(),
            play: Vec::new(),
            notes: Vec::new(),
            setting_warnings: Vec::new(),
            max_memory: limits.memory,
        }
    }
}

/// Loads the scenario text called `name`. `settings` are assignments `key.path=value`, each with
/// its origin, such as `--set`. If the scenario has variants, they are its cases.
///
/// # Errors
/// All errors that can be found, with the source lines that they refer to.
pub fn load(
    name: &str,
    bytes: &[u8],
    settings: &[(String, String)],
    files: &Files,
) -> Result<Scenario, Failure> {
    load_with_policies(name, bytes, settings, files, &CustomPolicies::new())
}

/// As [`load`], for a scenario that may name custom policies.
///
/// # Errors
/// As for [`load`].
pub fn load_with_policies(
    name: &str,
    bytes: &[u8],
    settings: &[(String, String)],
    files: &Files,
    policies: &CustomPolicies,
) -> Result<Scenario, Failure> {
    let (mut document, to_all) = merged(name, bytes, settings, files)?;
    let play = take_settings(&mut document)?;
    let scenario = if document.get(systems::COMPARE).is_some() {
        systems::load_on_systems(&document, &to_all, files, policies)
    } else if document.get(variants::VARIANTS).is_some() {
        variants::load_variants(&document, &to_all, files, policies)
    } else {
        apply(&mut document, to_all.clone())?;
        let ignored = sweep::ignored_settings(&document, &to_all);
        let resolved = document.to_toml();
        scenario(&mut document, resolved, files, policies)
            .map(|scenario| Scenario {
                setting_warnings: ignored,
                ..scenario
            })
            .map_err(|diagnostics| failure(&document, diagnostics))
    };
    let mut scenario = Scenario { play, ..scenario? };
    scenario
        .setting_warnings
        .extend(unsure_percentiles(document.root(), ""));
    Ok(scenario)
}

/// Assignments `key.path=value`, each with its origin.
type Settings<'s> = Vec<&'s (String, String)>;

/// The scenario merged with what it extends, and the settings to apply next: to the scenario, or to
/// each of its variants or systems after their own edits.
pub(crate) fn merged<'s>(
    name: &str,
    bytes: &[u8],
    settings: &'s [(String, String)],
    files: &Files,
) -> Result<(Document, Settings<'s>), Failure> {
    let mut document = layered(
        name,
        Document::from_bytes(name, bytes)?,
        files,
        &mut Vec::new(),
    )?;
    let defines_sides = |(_, assignment): &&(String, String)| {
        let table = assignment.split(['.', '=']).next().unwrap_or_default();
        [variants::VARIANTS, systems::COMPARE].contains(&table.trim())
    };
    let (defining, others): (Vec<_>, Vec<_>) = settings.iter().partition(defines_sides);
    apply(&mut document, defining)?;
    Ok((document, others))
}

/// Whether compared scenarios may have different workloads.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Workloads {
    /// Different clients, keys, locations, networks or faults are an error.
    Equal,
    /// They are allowed.
    Any,
}

/// Loads several scenarios as the variants of one comparison.
///
/// # Errors
/// As for [`load`], and scenarios that cannot be compared.
pub fn side_by_side(
    texts: &[SourceText],
    settings: &[(String, String)],
    allowed: Workloads,
) -> Result<Scenario, Failure> {
    let mut drafts = Vec::new();
    for text in texts {
        let &SourceText {
            name,
            path,
            bytes,
            files,
        } = text;
        let mut document = layered(
            path,
            Document::from_bytes(path, bytes)?,
            files,
            &mut Vec::new(),
        )?;
        take_settings(&mut document)?;
        apply(&mut document, settings.iter().collect())?;
        drafts.push(variants::Draft {
            name: name.to_owned(),
            document,
            files,
        });
    }
    if allowed == Workloads::Equal {
        equal_workloads::check_equal(&drafts)?;
    }
    variants::side_by_side(drafts, &CustomPolicies::new())
}

/// Applies assignments of the command line.
pub(crate) fn apply(
    document: &mut Document,
    settings: Vec<&(String, String)>,
) -> Result<(), Failure> {
    let table_names = TableNames::of(document);
    let mut errors = Vec::new();
    for (origin, assignment) in settings {
        let Some((path, value)) = split_assignment(assignment) else {
            let problem = Diagnostic::new("expected `key.path=value`", 0..assignment.len(), "");
            return Err(Failure::in_text(origin, assignment, problem));
        };
        errors.extend(
            document
                .set(path, value, origin, CHOICES)
                .err()
                .into_iter()
                .flatten(),
        );
    }
    let checked = Diagnostics::check(errors)
        .and_then(|()| table_names.check(document))
        .and_then(|()| table_names.check_switched_off(document));
    checked.map_err(|errors| failure(document, errors))
}

pub(crate) fn failure(document: &Document, diagnostics: impl Into<Diagnostics>) -> Failure {
    Failure {
        sources: document.sources().clone(),
        diagnostics: diagnostics.into(),
    }
}

fn scenario(
    document: &mut Document,
    resolved: String,
    files: &Files,
    policies: &CustomPolicies,
) -> Result<Scenario, Diagnostics> {
    let sweep = document.take("sweep");
    check_counts(document)?;
    let limits = limits(document)?;
    let max_cases = limits.cases;
    let (axes, points) = match sweep {
        Some(sweep) => {
            let (axes, points) = sweep::points(&sweep, max_cases)
                .map_err(|errors| with_unknown_names(errors, document))?;
            check_total_size(document, points.len(), max_cases, &sweep.span)?;
            (axes, points)
        }
        None => (Vec::new(), vec![sweep::Point::default()]),
    };
    let file_hashes = FileHashes::new(files);
    let mut title = String::new();
    let mut final_limits = limits;
    let open = |name: &str| file_hashes.open(name);
    let (mut cases, mut common) = (Vec::new(), Common::new(&open, policies));
    let table_names = TableNames::of(document);
    let case_count = (points.len(), max_cases);
    for point in points {
        let mut point_document = document.clone();
        for (path, place, value) in &point.settings {
            point_document.set_value(path, place, value.clone(), CHOICES)?;
        }
        table_names.check(&point_document)?;
        let uncertain = uncertain::take(&mut point_document)?;
        let all_errors = |errors| with_unknown_names(errors, &point_document);
        let file: ScenarioFile = point_document.deserialize(None).map_err(all_errors)?;
        let mut case = resolve(&file, &point_document, &point.label, &mut common)
            .map_err(|errors| with_point_label(all_errors(errors), &point.label))?;
        case.futures = uncertain::futures(
            &uncertain,
            &mut point_document,
            &case,
            case_count,
            &mut common,
        )?;
        cases.push(case);
        // Cases that read a trace differently may still replay the same rows. Only one copy may be
        // in memory.
        let previous = cases.len().saturating_sub(2);
        traces::share_content(&mut cases[previous..]);
        title = file.title;
        final_limits = file.limits;
    }
    let content = file_hashes.content(&resolved, &cases);
    let scenario = Scenario::of(title, cases, resolved, final_limits);
    check_size(document, &scenario.cases, final_limits.operations)?;
    Ok(Scenario {
        question: document.question(),
        axes,
        content,
        ..scenario
    })
}

/// Reads the limits before everything else.
pub(crate) fn limits(document: &Document) -> Result<LimitsSpec, Diagnostics> {
    match document.get("limits").filter(|limits| !limits.is_off()) {
        Some(_) => document.deserialize(Some("limits")),
        None => Ok(LimitsSpec::default()),
    }
}

/// Rejects runs that would take too long.
pub(crate) fn check_size(
    document: &Document,
    cases: &[Case],
    limit: u64,
) -> Result<(), Diagnostic> {
    let operations: f64 = cases
        .iter()
        .map(|case| case.operations() * f64::from(case.trials))
        .sum();
    if operations <= limit as f64 {
        return Ok(());
    }
    let message = format!(
        "the run would have {operations:.1e} operations; the limit is {:.1e}",
        limit as f64
    );
    let place = document
        .get("horizon")
        .map_or(0..0, |horizon| horizon.span.clone());
    let help = "shorten the horizon, reduce trials, rates or isolated writes, or raise the limit: [limits] operations \
                = …";
    Err(Diagnostic::at(message, place, help))
}

fn with_point_label(errors: Diagnostics, label: &str) -> Diagnostics {
    if label.is_empty() {
        return errors;
    }
    with_help(
        errors,
        &format!("this error is at the point {label} of the sweep"),
    )
}

/// Adds a help line to each error.
pub(crate) fn with_help(errors: Diagnostics, help: &str) -> Diagnostics {
    let explained = errors.into_iter().map(|error| error.with_help(help));
    Diagnostics::check(explained).expect_err("there was at least one")
}
