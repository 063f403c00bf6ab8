//! The page about presets: what each one rests on.

use std::collections::BTreeSet;

use edgelag_scenario::{Evidence, Preset, SystemValue, Topic, presets, values_of_preset};

use super::pages::head;

const ABOUT: &str = "\
A preset describes a real system, but not all of its values are known. `edgelag list presets NAME`
prints a preset with its sources, and marks where each value comes from:

- **Published**: a source states the value.
- **Measured**: we or others measured it.
- **Fitted**: it was chosen to match a published result, so that result does not validate the preset.
- **Assumed**: the sources give no value, or only a bound. Replace it if you have better data.

A term appears in several columns if it covers several values, such as read and write service times. Clients, keys, and
request rates are only examples, and are not listed.

## Assumptions in a summary

A summary's `Assumed` line lists the assumed values of its presets, unless you override them. To see whether one
matters, vary it with `--vary`.";

pub(super) fn page() -> String {
    let mut page = head("Presets", ABOUT);

    page += "\n## All presets\n\n*Checked* is the date when the preset was last verified against \
             its sources.\n\n\
             | Preset | Published | Measured | Fitted | Assumed | Checked |\n\
             |---|---|---|---|---|---|\n";
    for preset in presets() {
        page += &row(preset);
    }
    page
}

fn row(preset: &Preset) -> String {
    let values = values_of_preset(preset);
    let columns = [
        Evidence::Published,
        Evidence::Measured,
        Evidence::Fitted,
        Evidence::Assumed,
    ];
    let cells = columns.map(|evidence| labels(&values, evidence));

    let checked = match preset.checked() {
        Some(checked) if checked.has_sources => checked.date.to_owned(),
        Some(checked) => format!("{}; no source could be read", checked.date),
        None => "never".to_owned(),
    };
    format!(
        "| `{}` | {} | {checked} |\n",
        preset.name,
        cells.join(" | ")
    )
}

fn labels(values: &[SystemValue], evidence: Evidence) -> String {
    let marked = values
        .iter()
        .filter(|value| value.evidence == Some(evidence));
    let topics: BTreeSet<Topic> = marked.map(|value| value.topic).collect();

    // Topics that share a label are neighbors.
    let mut labels: Vec<&str> = topics.into_iter().map(Topic::label).collect();
    labels.dedup();
    labels.join(", ")
}
