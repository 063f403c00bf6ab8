//! Why the trials of a case have far more work than a sample should, and what users can do.

use std::cmp::Reverse;

use edgelag_base::words::quoted;
use edgelag_model::cache::Tier;
use edgelag_model::case::{Case, Population, SamplingObstacle};
use edgelag_plan::{DEFAULT_OPERATIONS, SAMPLED_ABOVE, widest_strata, work_for_hedges};

use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Document, Node, Notice, SourceRange, Value};

/// A sample is far larger than asked for from this factor on.
const FAR_LARGER: f64 = 10.0;
/// A trial of this many operations takes about a minute. Nobody needs advice on shorter ones.
const LONG_TRIAL: f64 = 1e8;
/// The caches are to blame if the keys that they need are this share of the work. Each has some
/// operations, too.
const SHARE_OF_MANY_KEYS: f64 = 0.01;
/// If the busiest clients have less than this share of the operations, isolated writes cause them.
const SHARE_OF_BUSY_CLIENTS: f64 = 0.001;

/// The fixes that change no rate, key or cache.
const SHORTER_OR_SPLIT: &str = "a shorter `duration` preserves the hit ratio and stale read rate, \
                                but widens the CIs; `--shard` spreads the trials over machines";

/// Why a case simulates as much as it does.
struct Excess {
    /// A clause that ends where the reason can follow.
    what: &'static str,
    obstacle: SamplingObstacle,
}

/// The error for a scenario that asks for a sample at `span`, although it has an obstacle.
pub(crate) fn refusal(
    obstacle: &SamplingObstacle,
    span: SourceRange,
    document: &Document,
) -> Diagnostic {
    let message = format!("this traffic cannot be sampled: {}", obstacle.reason);
    with_span_of(Diagnostic::unlabeled(message, span), obstacle, document)
        .with_help(&obstacle.fix)
        .with_help("or simulate all operations: sample = \"off\"")
        .with_help(SHORTER_OR_SPLIT)
}

/// Returns true for `sample = "off"`, which a `ScenarioFile` can't tell from a missing key.
pub(crate) fn is_off(document: &Document) -> bool {
    document.get("sample").is_some_and(Node::is_off)
}

/// Adds the reason to the error about a run with too many operations. `case` is its largest.
pub(crate) fn explain_size(error: Diagnostic, case: &Case, document: &Document) -> Diagnostic {
    if case.simulated_operations() <= SAMPLED_ABOVE {
        return error;
    }
    if is_off(document) && case.sampling_obstacle().is_none() {
        return error.with_help("remove `sample = \"off\"`, so that trials simulate a sample");
    }

    if let Some(Value::Integer(wanted)) = document.get("sample").map(|node| &node.value)
        && case.simulated_operations() < FAR_LARGER * *wanted as f64
    {
        return error.with_help("lower `sample`");
    }

    let Some(Excess { what, obstacle }) = excess_of(case) else {
        return error;
    };
    with_span_of(error, &obstacle, document)
        .with_help(format!("{what}: {}", obstacle.reason))
        .with_help(obstacle.fix)
}

/// The warning about a case whose trials take long although the scenario allows a sample.
pub(crate) fn size_warning(
    case: &Case,
    file: &ScenarioFile,
    document: &Document,
) -> Option<Notice> {
    let limit = match (&file.sample, &case.sample) {
        (Some(wanted), _) => FAR_LARGER * *wanted.get_ref() as f64,
        (None, Some(_)) => FAR_LARGER * DEFAULT_OPERATIONS,
        (None, None) => LONG_TRIAL,
    };
    let operations = case.simulated_operations();
    if operations <= limit || is_off(document) {
        return None;
    }

    let Excess { what, obstacle } = excess_of(case)?;
    let key = written_key(&obstacle, document);
    let cause = key
        .as_ref()
        .map(|key| format!(" (`{key}`)"))
        .unwrap_or_default();
    let message = format!(
        "each trial simulates {operations:.0e} operations, because {what}: {}{cause}; {}; otherwise \
         {SHORTER_OR_SPLIT}",
        obstacle.reason, obstacle.fix
    );
    Some(Notice::warning(
        message,
        key.as_deref().unwrap_or("duration"),
        document,
    ))
}

/// The likely reason why a case has much work; `None` if it is not that of its clients.
fn excess_of(case: &Case) -> Option<Excess> {
    let excess = |what, obstacle| Some(Excess { what, obstacle });
    let rate = Population::operations_per_second;
    let busiest = case
        .populations
        .iter()
        .max_by(|a, b| rate(a).total_cmp(&rate(b)))?;
    let of_busiest = rate(busiest) * case.simulated_span().as_secs_f64();
    if of_busiest < SHARE_OF_BUSY_CLIENTS * case.operations() {
        return None;
    }

    if let Some(obstacle) = case.sampling_obstacle() {
        return excess("the traffic cannot be sampled", obstacle);
    }
    if let Some(obstacle) = small_caches(case) {
        return excess("a sample needs many keys", obstacle);
    }
    if work_for_hedges(case) > case.simulated_operations() / FAR_LARGER {
        let obstacle = SamplingObstacle {
            reason: "each location and coordinator must learn its hedging quantile".to_owned(),
            key: String::new(),
            fix: "hedge after a fixed delay, which does not adapt to latency".to_owned(),
        };
        return excess("a sample needs many reads", obstacle);
    }
    if let Some(obstacle) = case.obstacle_to_windows() {
        return excess("a sample needs the whole duration", obstacle);
    }
    if let Some(obstacle) = case.obstacle_to_thinning(busiest) {
        return excess("a sample needs all reads of the hottest keys", obstacle);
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
    excess("the sample cannot be smaller", obstacle)
}

/// The obstacle of caches that are so small that few keys can stand for many.
fn small_caches(case: &Case) -> Option<SamplingObstacle> {
    for (namespace, widest) in case.namespaces.iter().zip(widest_strata(case)) {
        let least_keys = namespace.catalog.count() as f64 / f64::from(widest);
        if least_keys >= SHARE_OF_MANY_KEYS * case.simulated_operations() {
            return Some(SamplingObstacle {
                reason: format!(
                    "the caches of namespace `{}` are so small that one key can represent at most \
                     {widest}",
                    namespace.name
                ),
                key: "*.capacity".to_owned(),
                fix: "remove their limit; this increases cache hits and stale reads".to_owned(),
            });
        }
    }
    None
}

fn with_span_of(error: Diagnostic, obstacle: &SamplingObstacle, document: &Document) -> Diagnostic {
    match written_key(obstacle, document) {
        Some(key) => error.with_secondary(document.span_of(&key), "caused by this"),
        None => error,
    }
}

/// The longest beginning of the key of an obstacle that the scenario has. Short forms and defaults
/// can stand for the rest.
fn written_key(obstacle: &SamplingObstacle, document: &Document) -> Option<String> {
    if let Some(key) = obstacle.key.strip_prefix("*.") {
        return written_key_of_caches(key, document);
    }
    let Some((table, rest)) = obstacle.key.split_once(".*") else {
        return written_prefix(obstacle.key.clone(), document);
    };

    let mut keys = Vec::new();
    for entry in document.entries(table) {
        let key = format!("{table}.{}{rest}", quoted(&entry.key));
        keys.extend(written_prefix(key, document));
    }

    // Unlike `max_by_key`, this takes the first of equally deep keys.
    let depth = |key: &String| key.matches('.').count();
    let deepest = keys.into_iter().min_by_key(|key| Reverse(depth(key)));
    deepest.or_else(|| written_prefix(table.to_owned(), document))
}

/// The first site or cache tier that sets a key, with that key.
fn written_key_of_caches(key: &str, document: &Document) -> Option<String> {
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

fn written_prefix(mut key: String, document: &Document) -> Option<String> {
    while document.get(&key).is_none() {
        key.truncate(key.rfind('.')?);
    }
    Some(key)
}
