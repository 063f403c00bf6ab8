//! Expands what a scenario leaves open about its incidents: one case per location that `any_of` might
//! fail, and per time at which an incident without a `start` might strike.

use std::ops::Range;

use edgelag_model::topology::locations_named;
use edgelag_plan::{IncidentId, StartTimes};

use super::patch::{Edit, Patch};
use crate::resolve::{CommonInputs, any_of_locations, incident_starts};
use crate::spec::clients::ClientSpec;
use crate::spec::file::ScenarioFile;
use crate::spec::locations::LocationNames;
use crate::text::{Diagnostic, Diagnostics, Document, Node, Value, parse_quoted_path, quoted};

/// A group of cases that differ only in which location fails, or when. The group is ranked as a
/// single configuration, using its worst result.
#[derive(Clone, Debug)]
pub struct AnyOf {
    /// The label prefix shared by the group's cases.
    pub label: String,
    /// The group's index range in `Scenario::cases`.
    pub cases: Range<usize>,
    /// The location that fails in each case. Empty if the cases differ only in their start times.
    pub locations: Vec<String>,
}

/// One case of an [`AnyOf`] group.
pub(super) struct Alternative {
    /// What sets the case apart, such as `outage=FRA` or `start=03:30`.
    pub(super) label: String,
    /// The patch that replaces `any_of` with `at`, or adds a `start`.
    pub(super) patch: Patch,
}

/// Expands `any_of` into each location's name and `Alternative`, or none if no fault uses it. Fails if the
/// new cases plus `earlier_cases` exceed the case limit.
pub(super) fn location_losses(
    document: &Document,
    earlier_cases: usize,
    common: &mut CommonInputs,
) -> Result<Vec<(String, Alternative)>, Diagnostics> {
    if document.get("fault").is_none() {
        return Ok(Vec::new());
    }
    let file: ScenarioFile = document.deserialize()?;
    let mut faults = file.fault.iter().filter_map(|(name, fault)| {
        let what = fault.what.get_ref();
        Some((name.get_ref(), what.name(), what.any_of()?))
    });
    let Some((fault, kind, any_of)) = faults.next() else {
        return Ok(Vec::new());
    };

    // A group name expands to one case per member. A location name yields a single case in which
    // all of that location's nodes fail together.
    let is_location = |name: &str| {
        let mut custom_locations = file.locations.own.keys();
        !locations_named(name).is_empty()
            || custom_locations.any(|location| location.get_ref() == name)
    };
    let members = any_of_locations(&file, document, common)?;
    let names = match any_of.get_ref() {
        LocationNames::Several(list) => list.iter().map(|name| name.get_ref().clone()).collect(),
        LocationNames::One(name) if is_location(name) => vec![name.clone()],
        LocationNames::One(_) => members,
    };

    let span = any_of.span();
    let limit = file.limits.cases;
    if (earlier_cases + names.len()) as u64 > limit {
        let message = format!("with `any_of`, the run has more than {limit} cases");
        let help = "list fewer locations, or raise the limit: [limits] cases = …";
        return Err(Diagnostic::new_with_help(message, span, help).into());
    }

    let edit = |key: &str, value: &str| -> Result<Edit, Diagnostic> {
        let path = format!("fault.{}.what.{kind}.{key}", quoted(fault));
        Ok(Edit {
            path: parse_quoted_path(&path, &span)?,
            value: Node {
                span: span.clone(),
                value: Value::String(value.to_owned()),
            },
        })
    };
    let mut losses = Vec::new();
    for name in names {
        let edits = vec![edit("any_of", "off")?, edit("at", &name)?];
        let loss = Alternative {
            label: format!("{fault}={name}"),
            patch: Patch { edits },
        };
        losses.push((name, loss));
    }
    Ok(losses)
}

/// Returns one `Alternative` per start time to try, or none if there's no choice. Fails if the new
/// cases plus `earlier_cases` exceed the case limit.
pub(super) fn start_alternatives(
    document: &Document,
    earlier_cases: usize,
    common: &mut CommonInputs,
) -> Result<Vec<Alternative>, Diagnostics> {
    // Skip the second pass over the many scenarios whose traffic never varies.
    let file: ScenarioFile = document.deserialize()?;
    let varies = |client: &ClientSpec| {
        client.day.is_some() || client.arrivals.is_some() || !client.flash.is_empty()
    };
    let has_incidents = !file.fault.is_empty()
        || !file.peak.is_empty()
        || file.client.values().any(|client| !client.flash.is_empty());
    if !has_incidents || (file.peak.is_empty() && !file.client.values().any(varies)) {
        return Ok(Vec::new());
    }

    let candidates = incident_starts(&file, document, common)?;
    if candidates.len() < 2 {
        return Ok(Vec::new());
    }

    let span = document.span_at("client");
    let limit = file.limits.cases;
    if (earlier_cases + candidates.len()) as u64 > limit {
        let message = format!(
            "with a case for each time of peak traffic, the run has more than {limit} cases"
        );
        let help = "give each incident a `start`, or raise the limit: [limits] cases = …";
        return Err(Diagnostic::new_with_help(message, span, help).into());
    }

    let mut alternatives = Vec::new();
    for StartTimes { label, starts } in candidates {
        let mut edits = Vec::new();
        for (id, start) in starts {
            edits.push(Edit {
                path: parse_quoted_path(&format!("{}.start", table_path(&id)), &span)?,
                value: Node {
                    span: span.clone(),
                    value: Value::String(start.to_string()),
                },
            });
        }
        alternatives.push(Alternative {
            label: format!("start={label}"),
            patch: Patch { edits },
        });
    }
    Ok(alternatives)
}

/// Returns the dotted path of the table that defines an incident.
fn table_path(id: &IncidentId) -> String {
    match id {
        IncidentId::Fault(name) => format!("fault.{}", quoted(name)),
        IncidentId::Peak(name) => format!("peak.{}", quoted(name)),
        IncidentId::FlashCrowd { client, name } => {
            format!("client.{}.flash.{}", quoted(client), quoted(name))
        }
        IncidentId::Bursts { client } => format!("client.{}.arrivals.bursts", quoted(client)),
    }
}
