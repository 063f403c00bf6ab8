//! Checks that caches refresh entries before they expire.

use crate::spec::file::ScenarioFile;
use crate::text::{Diagnostic, Document, SourceRange, quoted};
use edgelag_core::model::cache::TierSpec;

/// Reports tiers whose `refresh_ahead` is longer than their TTL. The two often come from different
/// texts, such as a preset and a sweep; the error points at the value that the user has written.
pub(crate) fn check_refresh_ahead(
    file: &ScenarioFile,
    document: &Document,
    errors: &mut Vec<Diagnostic>,
) {
    for (name, namespace) in &file.namespace {
        for (tier, spec) in [
            ("edge", &namespace.cache.edge),
            ("upper", &namespace.cache.upper),
        ] {
            let Some(spec) = spec.as_ref().filter(|spec| is_too_long(spec.get_ref())) else {
                continue;
            };
            let TierSpec {
                ttl, refresh_ahead, ..
            } = spec.get_ref();
            let ttl = ttl.mean;
            let path = format!("namespace.{}.cache.{tier}", quoted(name.get_ref()));
            let place = |key: &str| {
                let node = document.get(&format!("{path}.{key}"));
                node.map_or_else(|| spec.span(), |node| node.span.clone())
            };
            let problem = format!("`refresh_ahead` is {refresh_ahead}, but the TTL is only {ttl}");
            let (first, second) = if is_in_preset(document, &place("ttl")) {
                ("refresh_ahead", "ttl")
            } else {
                ("ttl", "refresh_ahead")
            };
            let problem =
                Diagnostic::new(problem, place(first), "").with_secondary(place(second), "");
            errors.push(problem.with_help(format!(
                "set {path}.refresh_ahead to less than the TTL, or to \"0s\""
            )));
        }
    }
}

fn is_too_long(tier: &TierSpec) -> bool {
    tier.refresh_ahead > tier.ttl.mean
}

fn is_in_preset(document: &Document, place: &SourceRange) -> bool {
    document
        .sources()
        .locate(place)
        .is_some_and(|located| located.name.starts_with("preset:"))
}
