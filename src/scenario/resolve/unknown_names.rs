//! Finds unknown names in a scenario that cannot be resolved because of other errors, so that all
//! are reported at once.

use crate::resolve::gates::{KnownNames, parse_gates};
use crate::resolve::locations::Locations;
use crate::resolve::unknown_namespace;
use crate::spec::file::LocationsSpec;
use crate::text::{Diagnostic, Diagnostics, Document, Node};
use edgelag_core::base::Spanned;

/// Adds the errors in names of locations, namespaces and metrics to other errors of the scenario.
pub(crate) fn with_unknown_names(errors: Diagnostics, document: &Document) -> Diagnostics {
    let namespaces: Vec<&str> = document
        .entries("namespace")
        .map(|entry| entry.key.as_str())
        .collect();
    let names = unknown_locations(document)
        .into_iter()
        .chain(unknown_namespaces(document, &namespaces))
        .chain(errors_in_gates(document, namespaces.clone()));
    Diagnostics::check(errors.into_iter().chain(names)).expect_err("there was at least one error")
}

/// The values of a key in all tables of a kind, such as `at` of all clients.
fn values<'d>(
    document: &'d Document,
    table: &str,
    key: &'d str,
) -> impl Iterator<Item = &'d Node> + use<'d> {
    document
        .entries(table)
        .filter_map(move |entry| entry.node.as_table()?.get(key))
}

fn unknown_locations(document: &Document) -> Vec<Diagnostic> {
    let spec = document
        .get("locations")
        .map_or(Ok(LocationsSpec::default()), Node::deserialize);
    let Ok(spec) = spec else { return Vec::new() };
    let mut locations = Locations::new(&spec, &mut Vec::new());
    let lists = values(document, "client", "at").chain(values(document, "namespace", "replicas"));
    let names = lists.flat_map(|list| list.as_array().unwrap_or(std::slice::from_ref(list)));
    let names = names.filter_map(|name| Some((name.as_str()?, name.span.clone())));
    names
        .filter_map(|(name, place)| {
            if locations.is_group(name) {
                None
            } else {
                locations.one(name, place).err()
            }
        })
        .collect()
}

fn unknown_namespaces(document: &Document, known: &[&str]) -> Vec<Diagnostic> {
    let names =
        values(document, "client", "namespace").filter_map(|node| Some((node.as_str()?, node)));
    let unknown = names.filter(|(name, _)| !known.contains(name) && !known.is_empty());
    unknown
        .map(|(name, node)| unknown_namespace(name, node.span.clone(), known))
        .collect()
}

fn errors_in_gates(document: &Document, namespaces: Vec<&str>) -> Vec<Diagnostic> {
    let gates = document
        .get("gates")
        .and_then(Node::as_array)
        .unwrap_or_default();
    let texts = gates
        .iter()
        .filter_map(|gate| Some(Spanned::new(gate.span.clone(), gate.as_str()?.to_owned())));
    let known = KnownNames::without_locations(namespaces);
    let errors = parse_gates(&texts.collect::<Vec<_>>(), document, &known).err();
    errors.into_iter().flatten().collect()
}
