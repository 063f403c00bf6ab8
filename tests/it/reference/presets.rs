//! Generates the preset reference, which lists each preset's description, adjustable settings, and
//! assumptions.

use itertools::Itertools;

use edgelag_scenario::{Preset, SystemValue, Topic, preset_system_values, presets};

use super::pages::page_header;

const INTRO: &str = "\
A preset describes a real system. Select one with `system = \"NAME\"` in a namespace, or with `--on NAME`. Any other key
in the namespace overrides it. `edgelag list presets NAME` prints a preset, and marks where each value comes from:

- `[1]`: a source states it.
- `MEASURED`: we or others measured it.
- `FITTED`: it was chosen to match a published result, so that result doesn't validate the preset.
- `ASSUMPTION`: the sources give no value, or only a bound. Use `--vary` to see whether it matters.

A preset can't know your hardware. If machines with an assumed capacity are more than 50% busy, the result is
inconclusive until you set `concurrency` yourself. For a larger machine, also set `price.machine_per_month`.

## Moving a preset

`replicas = [\"LHR\", \"FRA\", \"IAD\"]` and `--regions LHR,FRA,IAD` both put the leader in the first region, and keep
each region's nodes and roles: Spanner's third region is still a witness. A consensus group keeps at least three
members. To choose the number of copies yourself, give counts: `replicas = { LHR = 5 }`.

## Promises

Each preset's header states what its vendor promises. `tools/conformance.py` checks those promises in six layouts,
and writes the results to `results/presets/conformance.md`.

| Promise | Values |
|---|---|
| Consistency | `strong`: no read is stale. `session`: users never go back in time. `within 10s`: without faults, no read is staler than that. `eventual`: no promise. |
| Node loss, region loss | Which single failures the system survives: `any`, a `minority` of the voters, only `followers`, or `none`. `hidden` means that a replica stands for a whole region, so `replica-down` is a regional outage. |
| Recovery | The typical downtime after a failure that it survives |
| Data loss | Whether one failure can lose acknowledged writes |";

pub(super) fn page() -> String {
    let mut page = page_header("Presets", INTRO);
    page += "\n## All presets\n\n\
             | Preset | Description | Customers can change | Assumed |\n\
             |---|---|---|---|\n";
    page.extend(presets().iter().map(row));
    page
}

fn row(preset: &Preset) -> String {
    let values = preset_system_values(preset);
    let topics = values
        .iter()
        .filter(|value| value.is_assumed())
        .map(|value| value.topic);
    let assumptions = topics.sorted().map(Topic::label).unique().join(", ");

    format!(
        "| `{}` | {} | {} | {assumptions} |\n",
        preset.name,
        preset.about,
        adjustable_settings(&values)
    )
}

fn adjustable_settings(values: &[SystemValue]) -> String {
    let Some(list) = values
        .iter()
        .find(|value| value.path.ends_with("limits.adjustable"))
    else {
        return "anything".to_owned();
    };

    let names = list.toml.split('"').skip(1).step_by(2);
    let labels = names
        .map(|name| match name {
            "ttl" => "TTL",
            "caching" => "cache rules",
            "purge" => "purges",
            "reads" => "read consistency",
            "writes" => "write consistency",
            "interval" => "sync interval",
            "bounds" => "staleness bounds",
            "token" => "session tokens",
            other => panic!("`{other}` needs a label"),
        })
        .join(", ");
    if labels.is_empty() {
        "no consistency settings".to_owned()
    } else {
        labels
    }
}
