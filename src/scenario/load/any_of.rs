//! Expands a fault's `any_of` into one case per location that might fail.

use std::ops::Range;

use edgelag_model::topology::locations_named;

use super::patch::{Edit, Patch};
use crate::resolve::{CommonInputs, any_of_locations};
use crate::spec::file::ScenarioFile;
use crate::spec::locations::LocationNames;
use crate::text::{Diagnostic, Diagnostics, Document, Node, Value, parse_quoted_path, quoted};

/// A group of cases that differ only in which location fails. The group is ranked as a single
/// configuration, using its worst result.
#[derive(Clone, Debug)]
pub struct AnyOf {
    /// The label prefix shared by the group's cases.
    pub label: String,
    /// The group's index range in `Scenario::cases`.
    pub cases: Range<usize>,
}

/// One expansion of `any_of`, in which a specific location fails.
pub(super) struct LocationLoss {
    /// The fault and location names, such as `outage=FRA`.
    pub(super) label: String,
    /// The patch that replaces `any_of` with `at`.
    pub(super) patch: Patch,
}

/// Expands `any_of` into one `LocationLoss` per location, or none if no fault uses it. Fails if the
/// new cases plus `earlier_cases` exceed the case limit.
pub(super) fn location_losses(
    document: &Document,
    earlier_cases: usize,
    common: &mut CommonInputs,
) -> Result<Vec<LocationLoss>, Diagnostics> {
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
        losses.push(LocationLoss {
            label: format!("{fault}={name}"),
            patch: Patch { edits },
        });
    }
    Ok(losses)
}
