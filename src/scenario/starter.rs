//! Generates the starter scenario for `edgelag new`.

use crate::load::load;
use crate::presets::Preset;

/// Returns a short, complete scenario that runs a small workload on `preset`.
///
/// # Panics
/// Panics if `preset` fails to load. All built-in presets are valid.
pub fn starter_scenario(preset: &Preset) -> String {
    const MANY_KEYS: u64 = 1_000;
    const FEW_KEYS: u64 = 100;

    let text = scenario_text(preset.name, MANY_KEYS, "");
    let no_files = |_: &str| Err("presets name no files".to_owned());
    let scenario =
        load(preset.name, text.as_bytes(), &[], &no_files).expect("the tests load every preset");

    // Use fewer keys if the data would exceed the store's size limit, which can be under a
    // megabyte.
    let namespace = &scenario.cases[0].namespaces[0];
    let total_bytes = MANY_KEYS as f64 * namespace.catalog.mean_size();
    let keys = match namespace.limits.as_ref().and_then(|limits| limits.data) {
        Some(max) if total_bytes > max.as_u64() as f64 => FEW_KEYS,
        _ => MANY_KEYS,
    };
    let replica = &scenario.cases[0].locations[namespace.placement.at[0]];
    scenario_text(preset.name, keys, &replica.name)
}

fn scenario_text(system: &str, keys: u64, replica: &str) -> String {
    format!(
        r#"#:schema scenario.schema.json
# require = ["stale_rate < 1%", "read.p99 < 300ms"]

[namespace.kv]
keys = {keys}  # equally popular; for hot keys: {{ count = {keys}, popularity.zipf = 0.9 }}
system = "{system}"
# To describe your own store, replace `system` with:
# replicas = ["Virginia", "Frankfurt"]
# replication = "quorum"
# cache.edge.ttl = "60s"

[client.users]
at = "world"  # or ["London", "us-east-1"], or {{ US = 60, Europe = 40 }}
reads = "500/s"  # all locations together
writes = "0.1/s"

# [peak.sale]
# factor = 3
# for = "10min"

# [fault.outage]
# what.replica-down.at = "{replica}"
# for = "60s"
"#
    )
}
