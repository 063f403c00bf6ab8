//! Explains why a case is expensive to simulate even with sampling allowed.
//!
//! Some features rule out sampling or force a large sample. For example, if a cache is so small
//! that each sampled key can represent only 10 keys, a billion-key namespace needs a sample of 100
//! million keys.

use std::cmp::Reverse;

use edgelag_base::words::quoted;
use edgelag_model::cache::Tier;
use edgelag_model::case::{Case, ClientGroup};
use edgelag_plan::eligibility::{
    SamplingObstacle, sampling_obstacle, thinning_obstacle, time_sampling_obstacle,
};
use edgelag_plan::{
    DEFAULT_OPERATIONS, SAMPLED_ABOVE, long_wait_seconds, widest_strata, work_for_hedges,
};

use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Document, Node, Notice, Severity, SourceRange, Value};

/// A sample counts as oversized once it exceeds its target size by this factor.
const OVERSIZE_FACTOR: f64 = 10.0;
/// Operation count above which an unsampled trial triggers a warning. This many operations take
/// about a minute to simulate.
const LONG_TRIAL_OPERATIONS: f64 = 1e8;
/// Sampled keys per simulated operation that small caches must require to be blamed for an
/// oversized sample. The cutoff is low because each key adds several operations.
const MANY_KEYS_FRACTION: f64 = 0.01;
/// If the busiest client group issues less than this fraction of all operations, the work is
/// assumed to come from `isolated_writes` rather than client traffic.
const MIN_CLIENT_FRACTION: f64 = 0.001;

/// Help text for the workarounds that leave rates, keys, and caches unchanged.
const SHORTEN_OR_SHARD_HELP: &str = "a shorter `duration` preserves the hit ratio and stale read rate, \
                                but widens the CIs; `--shard` spreads the trials over machines";

/// An explanation for a case's high operation count.
struct SizeDiagnosis {
    /// The clause that introduces `obstacle.reason`, such as "a sample needs many keys".
    summary: &'static str,
    obstacle: SamplingObstacle,
}

impl SizeDiagnosis {
    fn add_to(self, error: Diagnostic, document: &Document) -> Diagnostic {
        with_obstacle_span(error, &self.obstacle, document)
            .with_help(format!("{}: {}", self.summary, self.obstacle.reason))
    }
}

/// Builds an error saying that `obstacle` prevents sampling. `span` points to the `sample` setting.
pub(crate) fn cannot_sample_error(
    obstacle: &SamplingObstacle,
    span: SourceRange,
    document: &Document,
) -> Diagnostic {
    let message = format!("this traffic cannot be sampled: {}", obstacle.reason);
    with_obstacle_span(Diagnostic::unlabeled(message, span), obstacle, document)
        .with_help("remove `sample`, so that edgelag chooses how to simulate it")
}

/// Returns true if the scenario sets `sample = "off"`. A `ScenarioFile` can't distinguish that from
/// an omitted key.
pub(crate) fn is_sampling_off(document: &Document) -> bool {
    document.get("sample").is_some_and(Node::is_off)
}

/// Adds the likely cause to a "too many operations" error. `case` is the run's largest
/// case.
pub(crate) fn explain_size(error: Diagnostic, case: &Case, document: &Document) -> Diagnostic {
    if case.simulated_operations() <= SAMPLED_ABOVE {
        return error;
    }
    if is_sampling_off(document) && sampling_obstacle(case).is_none() {
        return error.with_help("remove `sample = \"off\"`, so that trials simulate a sample");
    }

    if let Some(Value::Integer(target_size)) = document.get("sample").map(|node| &node.value)
        && case.simulated_operations() < OVERSIZE_FACTOR * *target_size as f64
    {
        return error.with_help("lower `sample`");
    }

    match diagnose_size(case) {
        Some(diagnosis) => diagnosis.add_to(error, document),
        None => error,
    }
}

/// Returns a warning if the case's trials are still large even though sampling is allowed.
pub(crate) fn size_warning(
    case: &Case,
    file: &ScenarioFile,
    document: &Document,
) -> Option<Notice> {
    let limit = match (&file.sample, &case.plan.sample) {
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
    let cause = key.as_ref().map_or_default(|key| format!(" (`{key}`)"));
    let message = format!(
        "each trial simulates {operations:.0e} operations, because {summary}: {}{cause}; \
         {SHORTEN_OR_SHARD_HELP}",
        obstacle.reason
    );
    Some(Notice::warning(
        message,
        key.as_deref().unwrap_or("duration"),
        document,
    ))
}

/// Returns a note on how long the case takes, if that's far more than its budget.
pub(crate) fn wait_note(case: &Case) -> Option<Notice> {
    let minutes = (long_wait_seconds(case)? / 60.0).ceil();
    let message = format!("this traffic takes about {minutes} min of CPU time per case");
    Some(Notice::without_source(Severity::Note, message))
}

/// Finds the most likely cause of the case's high operation count. Returns `None` if client traffic
/// isn't responsible.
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

    if let Some(obstacle) = sampling_obstacle(case) {
        return diagnosis("the traffic cannot be sampled", obstacle);
    }
    if let Some(obstacle) = small_cache_obstacle(case) {
        return diagnosis("a sample needs many keys", obstacle);
    }
    if work_for_hedges(case) > case.simulated_operations() / OVERSIZE_FACTOR {
        let obstacle = SamplingObstacle {
            reason: "each location and coordinator must learn its hedging quantile".to_owned(),
            key: String::new(),
        };
        return diagnosis("a sample needs many reads", obstacle);
    }
    if let Some(obstacle) = time_sampling_obstacle(case) {
        return diagnosis("a sample needs the whole duration", obstacle);
    }
    if let Some(obstacle) = thinning_obstacle(case, busiest_group) {
        return diagnosis("a sample needs all reads of the hottest keys", obstacle);
    }

    let obstacle = SamplingObstacle {
        reason: "it includes all writes and fetches of the hottest keys, during the warm-up, \
                 faults and peaks, and for several TTLs"
            .to_owned(),
        key: String::new(),
    };
    diagnosis("the sample cannot be smaller", obstacle)
}

/// Returns an obstacle if small caches force a large sample by limiting how many keys each sampled
/// key can represent.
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

/// Returns the longest prefix of the obstacle's dotted key that appears in `document`, expanding
/// any `*`. The full key may be absent if the scenario uses a shorthand or a default.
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

    // Break ties in favor of the first key. `max_by_key` would pick the last.
    let depth = |key: &String| key.matches('.').count();
    let deepest = keys.into_iter().min_by_key(|key| Reverse(depth(key)));
    deepest.or_else(|| longest_existing_prefix(table.to_owned(), document))
}

/// Returns the full path to `key` in the first `site` table or cache tier that sets it.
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
