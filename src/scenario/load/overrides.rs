//! Resolves conflicts between command-line flags and a scenario's sweep.
//!
//! Flags take precedence over the sweep, yet they're merged first, into the document shared by all
//! cases, so that a single TOML file reproduces the run. That reordering is only safe if the sweep
//! never overwrites a flag's value. A swept key that a flag fully overrides is therefore dropped,
//! and a partial overlap is an error. For example, `--set ttl=30s` cancels a sweep over
//! `ttl = ["10s", "60s"]`.

use std::collections::BTreeSet;

use super::patch::{Edit, Patch};
use super::placements::{Placements, Shortlist};
use super::search::has_metric_objective;
use super::short_keys::full_paths;
use super::sweep::combinations::replica_combination_paths;
use super::sweep::{Axis, AxisSource, read_sources};
use super::systems::Systems;
use super::table_typos::check_disabled_entry_exists;
use crate::text::{Diagnostic, Diagnostics, Document, KeyPath, Node, dotted};

/// The sweep and the command-line flags that override it.
pub(super) struct OverrideLayers<'a> {
    pub(super) sweep: &'a [Axis],
    pub(super) set: &'a Patch,
    pub(super) varied: &'a [Axis],
    pub(super) max_cases: u64,
    /// The replica placements to try, or `None` in a comparison, where placement search is
    /// disabled.
    pub(super) shortlist: Option<&'a Shortlist>,
}

/// The dimensions along which a scenario's cases vary.
pub(super) struct Variation {
    /// Sweep axes, with keys resolved to full paths.
    pub(super) axes: Vec<Axis>,
    pub(super) placements: Option<Placements>,
}

/// Merges the single-valued flags into `document` and returns the axes and placements left to
/// expand.
pub(super) fn apply_flags(
    layers: &OverrideLayers,
    systems: &Systems,
    document: &mut Document,
) -> Result<Variation, Diagnostics> {
    // Apply an example value from each axis as we go, because an abbreviated key may refer to a key
    // that an earlier axis creates.
    let mut typical = document.clone();

    let mut axes = layers.sweep.to_vec();
    for axis in &mut axes {
        axis.resolve_keys(typical.root())?;
        typical = axis.typical_patch().preview(&typical);
    }

    let mut set = Patch::default();
    for Edit { path, value } in &layers.set.edits {
        for path in full_paths(path, typical.root())? {
            let edit = Edit {
                path,
                value: value.clone(),
            };
            check_disabled_entry_exists(&edit, typical.root())?;
            systems.apply(&edit, typical.root_mut())?;
            systems.apply(&edit, document.root_mut())?;
            set.edits.push(edit);
        }
    }

    let mut varied = layers.varied.to_vec();
    for axis in &mut varied {
        // If `--vary` names an existing axis, it applies to all of that axis's keys.
        match axes.iter().find(|swept| swept.path == axis.path) {
            Some(swept) => axis.keys.clone_from(&swept.keys),
            None => axis.resolve_keys(typical.root())?,
        }
        typical = axis.typical_patch().preview(&typical);
    }
    check_distinct(&varied, set.edits.iter().map(|edit| &edit.path))?;

    let varied_paths = axis_paths(&varied);
    axes.retain(|axis| {
        axis.keys
            .iter()
            .all(|key| !varied_paths.contains(&dotted(key)))
    });
    for axis in &mut axes {
        drop_fixed_keys(axis, &set, document.root())?;
    }
    axes.retain(|axis| !axis.keys.is_empty());
    axes.extend(varied);
    check_distinct(&axes, [])?;

    let mut chosen = take_chosen_replicas(&axis_paths(&axes), document);
    let mut placements = None;
    if let ([], [only], Some(shortlist)) = (&axes[..], &mut chosen[..], layers.shortlist)
        && has_metric_objective(document)
    {
        placements = Placements::apply_shortlist(only, shortlist)?;
    }
    axes.extend(read_sources(&chosen, layers.max_cases)?);
    Ok(Variation { axes, placements })
}

fn axis_paths(axes: &[Axis]) -> BTreeSet<String> {
    axes.iter()
        .flat_map(|axis| &axis.keys)
        .map(|key| dotted(key))
        .collect()
}

/// Checks that no key is varied twice and that no varied key appears in `fixed`, the keys set by
/// flags.
pub(super) fn check_distinct<'p>(
    axes: &[Axis],
    fixed: impl IntoIterator<Item = &'p KeyPath>,
) -> Result<(), Diagnostic> {
    let fixed: BTreeSet<String> = fixed.into_iter().map(|path| dotted(path)).collect();
    let mut seen = BTreeSet::new();
    for axis in axes {
        for path in axis.keys.iter().map(|key| dotted(key)) {
            let message = if fixed.contains(&path) {
                format!("`{path}` is both set and varied")
            } else if seen.contains(&path) {
                format!("`{path}` is varied twice")
            } else {
                seen.insert(path);
                continue;
            };
            let help = "list all of its values in one place";
            return Err(Diagnostic::new_with_help(message, axis.span.clone(), help));
        }
    }
    Ok(())
}

/// Removes every key from `axis` that `flags` fully overrides. `root` must already have the flags
/// applied.
///
/// # Errors
/// Fails if the flags only partially override a swept key.
fn drop_fixed_keys(axis: &mut Axis, flags: &Patch, root: &Node) -> Result<(), Diagnostic> {
    if flags.edits.is_empty() {
        return Ok(());
    }
    let content = |root: &Node| toml::Value::try_from(root).ok();
    let without_sweep = content(root);

    let mut remaining = Vec::new();
    for path in &axis.keys {
        let mut is_overridden = false;
        let mut has_effect = false;
        for value in &axis.values {
            let edit = Edit {
                path: path.clone(),
                value: value.clone(),
            };
            // Ignore failures, since the edit may depend on another sweep axis. Real errors surface
            // when the case is built.
            let mut case = root.clone();
            _ = edit.apply(&mut case);
            let before = content(&case);
            _ = flags.apply(&mut case);
            let after = content(&case);

            is_overridden |= after != before;
            has_effect |= after != without_sweep;
        }

        if is_overridden && has_effect {
            let message = format!(
                "a flag changes part of `{}`, which the sweep varies",
                dotted(path)
            );
            let help = "change the values of the sweep, or remove it: --set sweep={}";
            return Err(Diagnostic::new_with_help(message, axis.span.clone(), help));
        }
        if !is_overridden {
            remaining.push(path.clone());
        }
    }
    axis.keys = remaining;
    Ok(())
}

/// Removes each namespace's `replicas = { choose = …, from = … }` and returns it as an unparsed
/// sweep axis. Skips the paths in `swept`, because the sweep overrides those values.
fn take_chosen_replicas(swept: &BTreeSet<String>, document: &mut Document) -> Vec<AxisSource> {
    let mut sources = Vec::new();
    for path in replica_combination_paths(document) {
        if !swept.contains(&path)
            && let Some(values) = document.take(&path)
        {
            sources.push(AxisSource {
                key: path,
                key_span: values.span.clone(),
                values,
            });
        }
    }
    sources
}
