//! Applies settings to all sides of a comparison. `--vary` makes a variant of each side and value.

use indexmap::IndexMap;

use super::comparison::{VariantDraft, add_variant_help};
use super::settings::{MissingKey, Setting, SettingKind, apply_settings, apply_settings_with};
use super::sweep::Sweep;
use super::{SWEEP, read_limits};
use crate::check::size_limits::check_total_size;
use crate::text::{Diagnostic, Diagnostics, LoadError, split_assignment};

/// Applies all settings but `--vary` to each draft. A short key that only some drafts have, such as
/// the TTL among systems with and without a cache, leaves the others as they are; `notes` say so.
pub(super) fn apply_fixed_settings(
    drafts: &mut [VariantDraft],
    settings: &[Setting],
    notes: &mut Vec<String>,
) -> Result<(), LoadError> {
    let mut fixed = settings.to_vec();
    fixed.retain(|setting| setting.kind != SettingKind::Values);
    apply_to_each(drafts, &fixed, notes)
}

/// Applies `--vary`: each draft becomes a variant for each combination of the values of those keys
/// that it has.
pub(super) fn vary_variants<'f>(
    mut drafts: Vec<VariantDraft<'f>>,
    settings: &[Setting],
    notes: &mut Vec<String>,
) -> Result<Vec<VariantDraft<'f>>, LoadError> {
    let mut varied = settings.to_vec();
    varied.retain(|setting| setting.kind == SettingKind::Values);

    // The full paths of a sweep in a file fit one system only, so such a sweep is reported later.
    let has_sweep = |draft: &VariantDraft| {
        draft
            .document
            .table(SWEEP)
            .is_some_and(|axes| !axes.is_empty())
    };
    if varied.is_empty() || drafts.iter().any(has_sweep) {
        return Ok(drafts);
    }
    apply_to_each(&mut drafts, &varied, notes)?;

    let mut variants = Vec::new();
    for mut draft in drafts {
        add_points(&mut draft, &mut variants).map_err(|errors| {
            draft
                .document
                .failure(add_variant_help(errors, &draft.name))
        })?;
    }
    Ok(variants)
}

fn apply_to_each(
    drafts: &mut [VariantDraft],
    settings: &[Setting],
    notes: &mut Vec<String>,
) -> Result<(), LoadError> {
    let mut skipped = Vec::new();
    let mut drafts_by_note: IndexMap<String, Vec<String>> = IndexMap::new();
    for draft in drafts.iter_mut() {
        let applied = apply_settings_with(&mut draft.document, settings, MissingKey::Skip)?;
        for note in applied.notes {
            let names = drafts_by_note.entry(note).or_default();
            names.push(format!("`{}`", draft.name));
        }
        skipped.push(applied.skipped);
    }

    for (note, mut names) in drafts_by_note {
        let last = names.pop().expect("each note comes from a draft");
        if names.is_empty() {
            notes.push(format!("in {last}, {note}"));
        } else {
            notes.push(format!("in {} and {last}, {note}", names.join(", ")));
        }
    }

    for setting in settings {
        let unchanged: Vec<String> = drafts
            .iter()
            .zip(&skipped)
            .filter(|(_, skipped)| skipped.contains(setting))
            .map(|(draft, _)| format!("`{}`", draft.name))
            .collect();

        if unchanged.len() == drafts.len() {
            // Nobody has the key, so it is reported as unknown.
            apply_settings(&mut drafts[0].document, std::slice::from_ref(setting))?;
        } else if !unchanged.is_empty() {
            let (key, _) = split_assignment(&setting.assignment).unwrap_or_default();
            notes.push(format!(
                "{} does not change what has no `{}`: {}",
                setting.origin,
                key.trim(),
                unchanged.join(", ")
            ));
        }
    }
    Ok(())
}

/// Adds a variant for each point of the draft's sweep, or the draft itself if it has none.
fn add_points<'f>(
    draft: &mut VariantDraft<'f>,
    variants: &mut Vec<VariantDraft<'f>>,
) -> Result<(), Diagnostics> {
    let mut sweep = Sweep::single_point();
    if let Some(table) = draft.document.take(SWEEP) {
        let limit = read_limits(&draft.document)?.cases;
        sweep = Sweep::read(&table, limit)?;

        let count = variants.len() + sweep.points.len();
        if count as u64 > limit {
            let message = format!("the run has more than {limit} cases, which is the limit");
            let help = "use fewer values, or raise the limit: [limits] cases = …";
            return Err(Diagnostic::new_with_help(message, table.place, help).into());
        }
        check_total_size(&draft.document, count, limit, &table.place)?;
    }

    for point in sweep.points {
        let name = format!("{} {}", draft.name, point.label);
        variants.push(VariantDraft {
            name: name.trim_end().to_owned(),
            document: point.apply_to(&draft.document)?,
            files: draft.files,
        });
    }
    Ok(())
}
