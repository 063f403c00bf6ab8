//! Why the trials of a case have far more work than a sample should, and what users can do.

use std::cmp::Reverse;

use edgelag_base::words::quoted;
use edgelag_model::cache::Tier;
use edgelag_model::case::{Case, ClientGroup, SamplingObstacle};
use edgelag_plan::{DEFAULT_OPERATIONS, SAMPLED_ABOVE, widest_strata, work_for_hedges};

use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Document, Node, Notice, SourceRange, Value};

/// A sample is far larger than asked for from this factor on.
const OVERSIZE_FACTOR: f64 = 10.0;
/// A trial of this many operations takes about a minute. Nobody needs advice on shorter ones.
const LONG_TRIAL_OPERATIONS: f64 = 1e8;
/// The caches are to blame if the keys that they need are this share of the work. Each has some
/// operations, too.
const MANY_KEYS_FRACTION: f64 = 0.01;
/// If the busiest clients have less than this share of the operations, isolated writes cause them.
const MIN_CLIENT_FRACTION: f64 = 0.001;

/// The fixes that change no rate, key or cache.
const SHORTEN_OR_SHARD_HELP: &str = "a shorter `duration` preserves the hit ratio and stale read rate, \
                                but widens the CIs; `--shard` spreads the trials over machines";

/// Why a case simulates as much as it does.
struct SizeDiagnosis {
    /// A clause that ends where the reason can follow.
    summary: &'static str,
    obstacle: SamplingObstacle,
}

/// The error for a scenario that asks for a sample at `span`, although it has an obstacle.
pub(crate) fn cannot_sample_error(
    obstacle: &SamplingObstacle,
    span: SourceRange,
    document: &Document,
) -> Diagnostic {
    let message = format!("this traffic cannot be sampled: {}", obstacle.reason);
    with_obstacle_span(Diagnostic::unlabeled(message, span), obstacle, document)
        .with_help(&obstacle.fix)
        .with_help("or simulate all operations: sample = \"off\"")
        .with_help(SHORTEN_OR_SHARD_HELP)
}

/// Returns true for `sample = "off"`, which a `ScenarioFile` can't tell from a missing key.
pub(crate) fn is_sampling_off(document: &Document) -> bool {
    document.get("sample").is_some_and(Node::is_off)
}

/// Adds the reason to the error about a run with too many operations. `case` is its largest.
pub(crate) fn explain_size(error: Diagnostic, case: &Case, document: &Document) -> Diagnostic {
    if case.simulated_operations() <= SAMPLED_ABOVE {
        return error;
    }
    if is_sampling_off(document) && case.sampling_obstacle().is_none() {
        return error.with_help("remove `sample = \"off\"`, so that trials simulate a sample");
    }

    if let Some(Value::Integer(target_size)) = document.get("sample").map(|node| &node.value)
        && case.simulated_operations() < OVERSIZE_FACTOR * *target_size as f64
    {
        return error.with_help("lower `sample`");
    }

    let Some(SizeDiagnosis { summary, obstacle }) = diagnose_size(case) else {
        return error;
    };
    with_obstacle_span(error, &obstacle, document)
        .with_help(format!("{summary}: {}", obstacle.reason))
        .with_help(obstacle.fix)
}

/// The warning about a case whose trials take long although the scenario allows a sample.
pub(crate) fn size_warning(
    case: &Case,
    file: &ScenarioFile,
    document: &Document,
) -> Option<Notice> {
    let limit = match (&file.sample, &case.sample) {
        (Some(target_size), _) => OVERSIZE_FACTOR * *target_size.get_ref() as f64,
        (None, Some(_)) => OVERSIZE_FACTOR * DEFAULT_OPERATIONS,
        (None, None) => LONG_TRIAL_OPERATIONS,
    };
    let operations = case.simulated_operations();
    if operations <= limit || is_sampling_off(document) {
        return None;
    }

    let SizeDiagnosis { summary, obstacle } = diagnose_size(case)?;
    let key = find_obstacle_key(&obstacle, document);
    let cause = key
        .as_ref()
        .map(|key| format!(" (`{key}`)"))
        .unwrap_or_default();
    let message = format!(
        "each trial simulates {operations:.0e} operations, because {summary}: {}{cause}; {}; otherwise \
         {SHORTEN_OR_SHARD_HELP}",
        obstacle.reason, obstacle.fix
    );
    Some(Notice::warning(
        message,
        key.as_deref().unwrap_or("duration"),
        document,
    ))
}

/// The likely reason why a case has much work; `None` if it is not that of its clients.
fn diagnose_size(case: &Case) -> Option<SizeDiagnosis> {
    let diagnosis = |summary, obstacle| Some(SizeDiagnosis { summary, obstacle });
    let rate = ClientGroup::operations_per_second;
    let busiest_group = case
        .client_groups
        .iter()
        .max_by(|a, b| rate(a).total_cmp(&rate(b)))?;
    let group_operations = rate(busiest_group) * case.simulated_span().as_secs_f64();
    if group_operations < MIN_CLIENT_FRACTION * case.operations() {
        return None;
    }

    if let Some(obstacle) = case.sampling_obstacle() {
        return diagnosis("the traffic cannot be sampled", obstacle);
    }
    if let Some(obstacle) = small_cache_obstacle(case) {
        return diagnosis("a sample needs many keys", obstacle);
    }
    if work_for_hedges(case) > case.simulated_operations() / OVERSIZE_FACTOR {
        let obstacle = SamplingObstacle {
            reason: "each location and coordinator must learn its hedging quantile".to_owned(),
            key: String::new(),
            fix: "hedge after a fixed delay, which does not adapt to latency".to_owned(),
        };
        return diagnosis("a sample needs many reads", obstacle);
    }
    if let Some(obstacle) = case.time_sampling_obstacle() {
        return diagnosis("a sample needs the whole duration", obstacle);
    }
    if let Some(obstacle) = case.thinning_obstacle(busiest_group) {
        return diagnosis("a sample needs all reads of the hottest keys", obstacle);
    }

    let obstacle = SamplingObstacle {
        reason: "it includes all writes and fetches of the hottest keys, during the warm-up, \
                 faults and peaks, and for several TTLs"
            .to_owned(),
        key: String::new(),
        fix: "shorten the warm-up, faults and peaks if they outlast several TTLs; this reduces \
              their share of the run"
            .to_owned(),
    };
    diagnosis("the sample cannot be smaller", obstacle)
}

/// The obstacle of caches that are so small that few keys can stand for many.
fn small_cache_obstacle(case: &Case) -> Option<SamplingObstacle> {
    for (namespace, max_weight) in case.namespaces.iter().zip(widest_strata(case)) {
        let min_keys = namespace.catalog.count() as f64 / f64::from(max_weight);
        if min_keys >= MANY_KEYS_FRACTION * case.simulated_operations() {
            return Some(SamplingObstacle {
                reason: format!(
                    "the caches of namespace `{}` are so small that one key can represent at most \
                     {max_weight}",
                    namespace.name
                ),
                key: "*.capacity".to_owned(),
                fix: "remove their limit; this increases cache hits and stale reads".to_owned(),
            });
        }
    }
    None
}

fn with_obstacle_span(
    error: Diagnostic,
    obstacle: &SamplingObstacle,
    document: &Document,
) -> Diagnostic {
    match find_obstacle_key(obstacle, document) {
        Some(key) => error.with_secondary(document.span_at(&key), "caused by this"),
        None => error,
    }
}

/// The longest beginning of the key of an obstacle that the scenario has. Short forms and defaults
/// can stand for the rest.
fn find_obstacle_key(obstacle: &SamplingObstacle, document: &Document) -> Option<String> {
    if let Some(key) = obstacle.key.strip_prefix("*.") {
        return find_cache_key(key, document);
    }
    let Some((table, rest)) = obstacle.key.split_once(".*") else {
        return longest_existing_prefix(obstacle.key.clone(), document);
    };

    let mut keys = Vec::new();
    for entry in document.entries(table) {
        let key = format!("{table}.{}{rest}", quoted(&entry.key));
        keys.extend(longest_existing_prefix(key, document));
    }

    // Unlike `max_by_key`, this takes the first of equally deep keys.
    let depth = |key: &String| key.matches('.').count();
    let deepest = keys.into_iter().min_by_key(|key| Reverse(depth(key)));
    deepest.or_else(|| longest_existing_prefix(table.to_owned(), document))
}

/// The first site or cache tier that sets a key, with that key.
fn find_cache_key(key: &str, document: &Document) -> Option<String> {
    let mut paths = Vec::new();
    for site in document.entries("site") {
        paths.push(format!("site.{}.{key}", quoted(&site.key)));
    }
    for namespace in document.entries("namespace") {
        let name = quoted(&namespace.key);
        paths.extend(Tier::ALL.map(|tier| format!("namespace.{name}.cache.{}.{key}", tier.name())));
    }
    paths.into_iter().find(|path| document.get(path).is_some())
}

fn longest_existing_prefix(mut key: String, document: &Document) -> Option<String> {
    while document.get(&key).is_none() {
        key.truncate(key.rfind('.')?);
    }
    Some(key)
}
