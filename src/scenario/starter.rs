//! The scenario that `edgelag new` writes: a small workload on a preset.

use edgelag_base::Span;
use edgelag_model::case::Namespace;

use crate::load::load;
use crate::presets::Preset;

/// The numbers of keys to choose from, the largest first.
const KEY_COUNTS: [u64; 2] = [1_000, 100];

/// Reads for each write.
const READS_PER_WRITE: f64 = 500.0;

/// The same for a store that limits writes, and would reject some of more.
const READS_PER_LIMITED_WRITE: f64 = 5_000.0;

/// The sizes to choose from, the shortest first.
const TRIAL_SIZES: [TrialSize; 8] = [
    TrialSize::new(5, 500.0),
    TrialSize::new(10, 200.0),
    TrialSize::new(30, 100.0),
    TrialSize::new(90, 30.0),
    TrialSize::new(180, 15.0),
    TrialSize::new(300, 10.0),
    TrialSize::new(3_000, 0.5),
    TrialSize::new(86_400, 0.02),
];

/// The length of a trial, and a read rate at which it still runs in a fraction of a second.
#[derive(Clone, Copy)]
struct TrialSize {
    minutes: u32,
    reads_per_second: f64,
}

impl TrialSize {
    const fn new(minutes: u32, reads_per_second: f64) -> TrialSize {
        TrialSize {
            minutes,
            reads_per_second,
        }
    }

    fn length(self) -> Span {
        Span::from_millis_f64(60e3 * f64::from(self.minutes))
    }
}

/// A complete scenario of about a dozen lines that runs on a preset.
///
/// # Panics
/// If the preset is invalid, which no built-in one is.
pub fn starter_scenario(preset: &Preset) -> String {
    let [shortest, .., longest] = TRIAL_SIZES;
    let [many_keys, few_keys] = KEY_COUNTS;

    let draft = scenario_text(preset.name, shortest, many_keys, READS_PER_WRITE);
    let no_files = |_: &str| Err("presets name no files".to_owned());
    let scenario =
        load(preset.name, draft.as_bytes(), &[], &no_files).expect("the tests load every preset");
    let namespace = &scenario.cases[0].namespaces[0];

    // A trial needs one delay to see writes, and another to see them spread.
    let delay = time_to_spread(namespace, longest.length());
    let size = TRIAL_SIZES
        .into_iter()
        .find(|size| size.length() >= delay + delay)
        .unwrap_or(longest);

    let max_data = namespace.limits.as_ref().and_then(|limits| limits.data);
    let data = many_keys as f64 * namespace.catalogue.mean_size();
    let fits = max_data.is_none_or(|max| data <= max.as_u64() as f64);
    let keys = if fits { many_keys } else { few_keys };

    let max_per_key = namespace.quota.as_ref().and_then(|it| it.writes_per_key);
    let max_in_all = namespace.limits.as_ref().and_then(|it| it.writes);
    let reads_per_write = if max_per_key.is_some() || max_in_all.is_some() {
        READS_PER_LIMITED_WRITE
    } else {
        READS_PER_WRITE
    };
    scenario_text(preset.name, size, keys, reads_per_write)
}

/// About how long a write takes to pass the replicas and all tiers of caches.
fn time_to_spread(namespace: &Namespace, max_lag: Span) -> Span {
    let mut time = namespace
        .policy
        .typical_lag(namespace.placement.count(), max_lag);
    for tier in namespace.lifetimes() {
        time += tier.max_until_renewal();
    }
    time
}

fn scenario_text(system: &str, size: TrialSize, keys: u64, reads_per_write: f64) -> String {
    let TrialSize {
        minutes,
        reads_per_second: reads,
    } = size;
    let writes = reads / reads_per_write;

    format!(
        r#"#:schema scenario.schema.json
duration = "{minutes}min"  # simulated time per trial
# require = ["staleness.max < 5s", "read.p99 < 300ms"]

[namespace.kv]
keys = {keys}  # equally popular; for hot keys: {{ count = {keys}, popularity.zipf = 0.9 }}
system = "{system}"
# Or describe your own store: replicas = ["Virginia", "Frankfurt"], replication = "quorum", cache.edge.ttl = "60s"

[client.users]
at = "world"  # or ["London", "us-east-1"], or {{ US = 60, Europe = 40 }}
reads = "{reads}/s"  # all locations together
writes = "{writes}/s"
"#
    )
}
