//! The variants of a comparison: those of one scenario, or several scenarios side by side.

use indexmap::IndexMap;

use crate::check::size_limits::{check_counts, check_total_size};
use crate::load::misspelt_tables::TableNames;
use crate::load::system_parts::only_system;
use crate::load::traffic_layering::remove_replaced_traffic;
use crate::load::workloads::{SYSTEM_KEYS, paths};
use crate::load::{
    CHOICES, Scenario, Variant, apply, check_size, failure, keys_not_merged, layer_over, limits,
    read_base, uncertain, with_help,
};
use crate::resolve::unknown_names::with_unknown_names;
use crate::resolve::{Common, resolve};
use crate::spec::file::ScenarioFile;
use crate::text::{
    Diagnostic, Diagnostics, Document, Entry, Failure, Files, Node, SimilarNames, SourceRange,
    Table, check_name,
};
use edgelag_core::base::{Spanned, Time};
use edgelag_core::case::Case;
use edgelag_core::model::replication::CustomPolicies;

/// The table of variants in a scenario.
pub(crate) const VARIANTS: &str = "variant";
/// Keys that cannot differ between variants.
const COMMON: [&str; 4] = ["seed", "trials", "title", "limits"];

/// A variant before its names are resolved.
pub(crate) struct Draft<'a> {
    pub(crate) name: String,
    pub(crate) document: Document,
    pub(crate) files: &'a Files<'a>,
}

/// The variants of a scenario. Each one starts from the scenario, layered over the system of the
/// variant's own `extends` if it has one. The variant's edits follow, then the settings.
pub(crate) fn load_variants(
    document: &Document,
    settings: &[&(String, String)],
    files: &Files,
    policies: &CustomPolicies,
) -> Result<Scenario, Failure> {
    let mut warnings = Vec::new();
    let drafts = drafts(document, settings, files, &mut warnings)?;
    warnings.extend(equal_variants(&drafts));
    let title = document
        .get("title")
        .and_then(|title| title.as_str())
        .unwrap_or_default()
        .to_owned();
    let scenario = side_by_side(drafts, policies)?;
    let (question, resolved) = (document.question(), document.to_toml());
    Ok(Scenario {
        title,
        question,
        resolved,
        setting_warnings: warnings,
        ..scenario
    })
}

/// The variants of a scenario before their names are resolved.
pub(crate) fn drafts<'f>(
    document: &Document,
    settings: &[&(String, String)],
    files: &'f Files<'f>,
    warnings: &mut Vec<String>,
) -> Result<Vec<Draft<'f>>, Failure> {
    let mut common = document.clone();
    let variants = common
        .take(VARIANTS)
        .expect("only called for scenarios with variants");
    let to_failure = |diagnostics: Diagnostics| failure(document, diagnostics);
    let Some(table) = variants.as_table() else {
        return Err(to_failure(
            Diagnostic::at(
                "`variant` must be a table of tables",
                variants.span.clone(),
                EXAMPLE,
            )
            .into(),
        ));
    };
    let max_cases = limits(&common).map_err(to_failure)?.cases;
    check_variants(table, &variants.span, max_cases).map_err(to_failure)?;
    check_total_size(&common, table.len(), max_cases, &variants.span)
        .map_err(|error| to_failure(error.into()))?;
    let mut drafts = Vec::new();
    for variant in table {
        let mut document = draft(&common, variant, files, warnings)?;
        apply(&mut document, settings.to_vec())?;
        drafts.push(Draft {
            name: variant.key.clone(),
            document,
            files,
        });
    }
    Ok(drafts)
}

const EXAMPLE: &str = "write the edits of a variant as dotted keys: [variant.NAME] \"namespace.kv.cache.edge.ttl\" = \"30s\"";

fn check_variants(
    variants: &Table,
    place: &SourceRange,
    max_cases: u64,
) -> Result<(), Diagnostics> {
    if variants.len() as u64 > max_cases {
        let problem = format!(
            "the scenario has {} variants; the limit is {max_cases} cases",
            variants.len()
        );
        let problem = Diagnostic::new(problem, place.clone(), "");
        return Err(problem
            .with_help("remove some, or raise the limit: [limits] cases = …")
            .into());
    }
    let (mut errors, mut known_names) = (Vec::new(), SimilarNames::default());
    if variants.len() < 2 {
        let problem = match variants.iter().next() {
            None => Diagnostic::at("the table `variant` is empty", place.clone(), EXAMPLE),
            Some(only) => {
                let problem = format!(
                    "`{}` is the only variant; a comparison needs at least two",
                    only.key
                );
                Diagnostic::at(
                    problem,
                    only.key_span.clone(),
                    "add an empty variant for the unchanged scenario: [variant.baseline]",
                )
            }
        };
        errors.push(problem);
    }
    for variant in variants {
        if let Err(problem) = check_name(&variant.key) {
            errors.push(Diagnostic::from_problem(problem, variant.key_span.clone()));
        }
        if let Some(similar_name) = known_names.add(&variant.key) {
            let problem = format!(
                "the name of this variant differs from `{similar_name}` only in upper and lower case"
            );
            errors.push(Diagnostic::new(problem, variant.key_span.clone(), ""));
        }
        let Some(edits) = variant.node.as_table() else {
            let problem = format!("the variant `{}` must be a table of edits", variant.key);
            errors.push(Diagnostic::at(problem, variant.node.span.clone(), EXAMPLE));
            continue;
        };
        for edit in edits
            .iter()
            .filter(|edit| COMMON.contains(&edit.key.as_str()))
        {
            let problem = format!("`{}` cannot differ between variants", edit.key);
            let problem = Diagnostic::new(problem, edit.key_span.clone(), "");
            errors.push(problem.with_help("set it at the top level of the scenario"));
        }
    }
    Diagnostics::check(errors)
}

/// The scenario with the edits of a variant: tables are merged, and a dotted key replaces the value
/// at its path.
fn draft(
    common: &Document,
    variant: &Entry,
    files: &Files,
    warnings: &mut Vec<String>,
) -> Result<Document, Failure> {
    let mut edits = variant.node.as_table().cloned().unwrap_or_default();
    let mut document = common.clone();
    if let Some(extends) = edits.take("extends") {
        let base = read_base(
            &extends,
            &document,
            files,
            &mut vec![format!("variant.{}", variant.key)],
        )?;
        let base = only_system(base, &variant.key, common, warnings)?;
        warnings.extend(kept_parts(&variant.key, &extends, common, &base));
        document = layer_over(base, document);
    }
    let (dotted, nested): (Vec<Entry>, Vec<Entry>) = edits
        .iter()
        .cloned()
        .partition(|edit| edit.key.contains('.'));
    remove_replaced_traffic(
        &mut document,
        nested
            .iter()
            .find(|edit| edit.key == "client")
            .map(|edit| &edit.node),
    );
    document.layer_table(nested.into_iter().collect(), &keys_not_merged());
    let table_names = TableNames::of(&document);
    for edit in dotted {
        if let Err(errors) = document.set_value(&edit.key, &edit.key_span, edit.node, CHOICES) {
            return Err(failure(&document, in_variant(errors, &variant.key)));
        }
    }
    let checked = table_names.check(&document);
    checked.map_err(|errors| failure(&document, in_variant(errors, &variant.key)))?;
    Ok(document)
}

/// A warning that the scenario's own replication, caches or prices replace those of the system that
/// a variant extends.
fn kept_parts(name: &str, extends: &Node, common: &Document, system: &Document) -> Option<String> {
    // Scenarios often choose where the replicas of a system are.
    let parts: Vec<&str> = SYSTEM_KEYS
        .into_iter()
        .filter(|&key| key != "replicas")
        .collect();
    let is_kept = |path: &String| match (common.get(path), system.get(path)) {
        (Some(own), Some(replaced)) => own.to_inline() != replaced.to_inline(),
        _ => false,
    };
    let kept = paths(common, "namespace", &parts)
        .into_iter()
        .filter(is_kept);
    let kept: Vec<String> = kept.map(|path| format!("`{path}`")).collect();
    (!kept.is_empty()).then(|| {
        format!(
            "the variant `{name}` keeps {} of the scenario instead of that of {}; to compare systems under one \
             workload, use `edgelag compare SCENARIO --on SYSTEM,…`",
            kept.join(", "),
            extends.as_str().unwrap_or_default()
        )
    })
}

/// Warnings about variants that do not differ.
fn equal_variants(drafts: &[Draft]) -> Vec<String> {
    let mut known: IndexMap<String, &str> = IndexMap::new();
    let repeated = drafts.iter().filter_map(|draft| {
        let first = *known.entry(draft.document.to_toml()).or_insert(&draft.name);
        (first != draft.name)
            .then(|| format!("the variants `{first}` and `{}` are equal", draft.name))
    });
    repeated.collect()
}

fn in_variant(errors: Diagnostics, name: &str) -> Diagnostics {
    with_help(errors, &format!("this error is in the variant `{name}`"))
}

/// Resolves all drafts with the seed and the number of trials of the first one.
pub(crate) fn side_by_side(
    mut drafts: Vec<Draft>,
    policies: &CustomPolicies,
) -> Result<Scenario, Failure> {
    let mut files: Vec<ScenarioFile> = Vec::new();
    for Draft { name, document, .. } in &mut drafts {
        check_single_case(document, name).map_err(|error| failure(document, error))?;
        // `--set sweep={}` leaves an empty table.
        document.take("sweep");
        let read = || {
            let mut middle = document.clone();
            uncertain::take(&mut middle)?;
            middle
                .deserialize(None)
                .map_err(|errors| with_unknown_names(errors, document))
        };
        let read = check_counts(document).and_then(|()| read());
        files.push(read.map_err(|errors| failure(document, in_variant(errors, name)))?);
    }
    let mut notes = vec![
        differing_values_note("seed", &drafts, &files, |file| file.seed),
        differing_values_note("trials", &drafts, &files, |file| {
            u64::from(*file.trials.get_ref())
        }),
    ];
    let (seed, trials) = (files[0].seed, *files[0].trials.get_ref());
    let mut cases: Vec<Case> = Vec::new();
    let mut common = Common::new(drafts[0].files, policies);
    let case_count = (drafts.len(), files[0].limits.cases);
    for (
        Draft {
            name,
            document,
            files: draft_files,
        },
        file,
    ) in drafts.iter_mut().zip(&mut files)
    {
        if (file.seed, *file.trials.get_ref()) != (seed, trials) {
            file.seed = seed;
            file.trials = Spanned::new(file.trials.span(), trials);
            let common_settings = [format!("seed={seed}"), format!("trials={trials}")];
            let common_settings: Vec<(String, String)> = common_settings
                .map(|text| ("the first variant".to_owned(), text))
                .into();
            apply(document, common_settings.iter().collect())?;
        }
        if !std::ptr::addr_eq(common.files, *draft_files) {
            common = Common::new(*draft_files, policies);
        }
        let mut middle = document.clone();
        let case = uncertain::take(&mut middle).and_then(|uncertain| {
            let mut case = resolve(file, &middle, name, &mut common)?;
            case.futures =
                uncertain::futures(&uncertain, &mut middle, &case, case_count, &mut common)?;
            Ok(case)
        });
        let case = case.map_err(|errors| in_variant(with_unknown_names(errors, document), name));
        let case = case.and_then(|case| check_comparable(cases.first(), case, document));
        cases.push(case.map_err(|errors| failure(document, errors))?);
    }
    notes.extend([
        different_times_note(&cases),
        uncompared_namespaces_note(&cases),
    ]);
    let limits = files[0].limits;
    let title = &files[0].title;
    let title = if files.iter().all(|file| file.title == *title) {
        title.clone()
    } else {
        String::new()
    };
    let scenario = Scenario::of(title, cases, String::new(), limits);
    let document = &drafts[0].document;
    check_size(document, &scenario.cases, limits.operations)
        .map_err(|error| failure(document, error))?;
    let variants = drafts.iter().map(|Draft { name, document, .. }| Variant {
        name: name.clone(),
        resolved: document.to_toml(),
    });
    let question = drafts[0].document.question();
    let same_question = drafts
        .iter()
        .all(|draft| draft.document.question() == question);
    let question = if same_question {
        question
    } else {
        String::new()
    };
    let notes = notes.into_iter().flatten().collect();
    Ok(Scenario {
        question,
        variants: variants.collect(),
        notes,
        ..scenario
    })
}

/// Checks that a draft has exactly one case.
fn check_single_case(document: &Document, name: &str) -> Result<(), Diagnostic> {
    let unsupported = [
        (
            "sweep",
            "set the key in each [variant.NAME] instead, or remove the sweep: --set sweep={}",
        ),
        (
            VARIANTS,
            "compare the variants of one scenario, or several scenarios without variants",
        ),
        (
            "compare",
            "compare the systems that one scenario lists, or several scenarios without such a list",
        ),
    ];
    for (key, help) in unsupported {
        let is_used = |node: &&Node| node.as_table().is_none_or(|table| !table.is_empty());
        if let Some(node) = document.get(key).filter(is_used) {
            let problem =
                format!("`{name}` cannot be one side of a comparison: it has a `{key}` table");
            return Err(Diagnostic::at(problem, node.span.clone(), help));
        }
    }
    Ok(())
}

/// Checks that a variant has a namespace in common with the first one; otherwise nothing can be
/// compared.
fn check_comparable(
    first: Option<&Case>,
    case: Case,
    document: &Document,
) -> Result<Case, Diagnostics> {
    let Some(first) = first.filter(|first| count_common_namespaces(first, &case) == 0) else {
        return Ok(case);
    };
    let problem = format!(
        "`{}` and `{}` have no namespace name in common",
        first.label, case.label
    );
    let place = document
        .get("namespace")
        .map_or(0..0, |node| node.span.clone());
    let help = format!(
        "only namespaces with the same name are compared: `{}` has {}, `{}` has {}",
        first.label,
        names(first).join(", "),
        case.label,
        names(&case).join(", "),
    );
    Err(Diagnostic::at(problem, place, help)
        .with_help(USE_ON)
        .into())
}

/// The advice for scenarios that cannot be compared as they are.
pub(crate) const USE_ON: &str =
    "to compare systems under one workload: edgelag compare SCENARIO --on SYSTEM,SYSTEM";

fn count_common_namespaces(a: &Case, b: &Case) -> usize {
    names(a)
        .iter()
        .filter(|name| names(b).contains(name))
        .count()
}

fn names(case: &Case) -> Vec<&str> {
    case.namespaces
        .iter()
        .map(|namespace| namespace.name.as_str())
        .collect()
}

/// A note that all variants use the first variant's value of a key, if their own values differ.
fn differing_values_note(
    key: &str,
    drafts: &[Draft],
    files: &[ScenarioFile],
    value_of: fn(&ScenarioFile) -> u64,
) -> Option<String> {
    let first = value_of(&files[0]);
    let others = drafts
        .iter()
        .zip(files)
        .filter(|(_, file)| value_of(file) != first);
    let others: Vec<String> = others
        .map(|(draft, file)| format!("`{}` has {}", draft.name, value_of(file)))
        .collect();
    (!others.is_empty()).then(|| {
        let others = others.join(", ");
        format!(
            "all variants run with `{key}` = {first}, the value of `{}`; {others}",
            drafts[0].name
        )
    })
}

/// A note that the variants are measured over different times.
fn different_times_note(cases: &[Case]) -> Option<String> {
    let seconds = |time: Time| time.since(Time::ZERO).as_secs_f64();
    let times = |case: &Case| (case.warmup, case.horizon);
    let differs = cases.iter().any(|case| times(case) != times(&cases[0]));
    let each = cases.iter().map(|case| {
        format!(
            "`{}` from {} s to {} s",
            case.label,
            seconds(case.warmup),
            seconds(case.horizon)
        )
    });
    differs.then(|| {
        format!(
            "the variants are measured over different times: {}",
            each.collect::<Vec<_>>().join(", ")
        )
    })
}

/// A note on namespaces that only one side of a comparison has.
fn uncompared_namespaces_note(cases: &[Case]) -> Option<String> {
    let first = &cases[0];
    let mut uncompared = Vec::new();
    for case in cases {
        let others: Vec<&Case> = if case.label == first.label {
            cases[1..].iter().collect()
        } else {
            vec![first]
        };
        let missing = names(case)
            .into_iter()
            .filter(|name| !others.iter().any(|other| names(other).contains(name)));
        uncompared.extend(missing.map(|name| format!("`{name}` of `{}`", case.label)));
    }
    (!uncompared.is_empty()).then(|| {
        format!(
            "not compared, because the other variant has no namespace of that name: {}",
            uncompared.join(", ")
        )
    })
}
