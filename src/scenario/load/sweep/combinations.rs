//! Combinations of locations: `{ choose = 2, from = ["IAD", "FRA", "SIN"] }` stands for the three
//! lists of two of these locations.

use std::collections::BTreeSet;

use itertools::Itertools;

use edgelag_base::Spanned;
use edgelag_base::limits::COMBINED_LOCATIONS;
use edgelag_model::topology::{Territory, locations_named, provider_regions};

use crate::load::workloads::namespace_paths;
use crate::spec::locations::{CombinationsSpec, LocationNames};
use crate::text::{Diagnostic, Diagnostics, Document, Node, SourceRange, Table, Value};

/// The parameters of replication policies that name one of the replicas.
const ROLES: [&str; 4] = ["primary", "leader", "witnesses", "arbiters"];

/// Whether a table stands for combinations, and not for keys with lists.
pub(super) fn is_combinations(table: &Table) -> bool {
    table.get("choose").is_some_and(Node::is_scalar)
}

/// The paths `namespace.NAME.replicas` whose values are combinations instead of a list.
pub(in crate::load) fn replica_combination_paths(document: &Document) -> Vec<String> {
    let mut paths = namespace_paths(document, &["replicas"]);
    paths.retain(|path| document.table(path).is_some_and(is_combinations));
    paths
}

/// The number of cases that combinations may multiply to.
#[derive(Clone, Copy)]
pub(super) struct CaseBudget {
    /// The number of cases of the sweep without these combinations.
    pub(super) cases_so_far: u64,
    pub(super) limit: u64,
}

/// The lists that `node` stands for. Each begins with the locations of `plus`. The lists, and the
/// locations within them, follow the order of `from`.
pub(super) fn expand_combinations(
    node: &Node,
    budget: CaseBudget,
) -> Result<Vec<Node>, Diagnostics> {
    let combinations = Combinations::read(node)?;
    let (available, choose) = (combinations.from.len(), combinations.choose);
    check_count(available, choose, budget, &node.span)?;

    let subsets = (0..available).combinations(choose);
    Ok(subsets
        .map(|positions| combinations.list(&positions))
        .collect())
}

/// A valid table of combinations.
pub(in crate::load) struct Combinations {
    pub(in crate::load) from: Vec<Spanned<String>>,
    pub(in crate::load) choose: usize,
    plus: Vec<Spanned<String>>,
    span: SourceRange,
}

impl Combinations {
    pub(in crate::load) fn read(node: &Node) -> Result<Combinations, Diagnostics> {
        let spec: CombinationsSpec = node.deserialize()?;
        let from = candidates(&spec)?;
        check_choose(&spec, from.len())?;
        check_distinct(&spec.plus, &from)?;

        Ok(Combinations {
            from,
            choose: *spec.choose.get_ref(),
            plus: spec.plus,
            span: node.span.clone(),
        })
    }

    /// `None` if there are too many to count.
    pub(in crate::load) fn count(&self) -> Option<u64> {
        binomial(self.from.len() as u64, self.choose as u64)
    }

    /// The list of `plus` and of the locations at these positions of `from`.
    pub(in crate::load) fn list(&self, positions: &[usize]) -> Node {
        let chosen_locations = positions
            .iter()
            .filter_map(|&position| self.from.get(position));
        Node {
            span: self.span.clone(),
            value: Value::Array(
                self.plus
                    .iter()
                    .chain(chosen_locations)
                    .map(location_node)
                    .collect(),
            ),
        }
    }
}

/// The locations that `from` stands for. A provider or territory leaves out those of `plus`.
fn candidates(spec: &CombinationsSpec) -> Result<Vec<Spanned<String>>, Diagnostic> {
    let span = spec.from.span();
    let group = match spec.from.get_ref() {
        LocationNames::Several(names) => return Ok(names.clone()),
        LocationNames::One(group) => group,
    };

    let members: Vec<_> = match Territory::from_name(group) {
        Some(territory) => territory
            .cities()
            .iter()
            .map(|city| city.location)
            .collect(),
        None => provider_regions(group).collect(),
    };
    if members.is_empty() {
        let message = "`from` must be a list, a cloud provider, a country or a continent";
        let help = "use from = \"aws\", from = \"Europe\" or from = [\"FRA\", \"LHR\"]";
        return Err(Diagnostic::new_with_help(message, span, help));
    }

    let fixed_names: BTreeSet<&str> = spec.plus.iter().map(canonical_name).collect();
    let eligible_members = members
        .iter()
        .filter(|member| !fixed_names.contains(member.name));
    Ok(eligible_members
        .map(|member| Spanned::new(span.clone(), member.name.to_owned()))
        .collect())
}

/// The same for all names of a built-in location.
fn canonical_name(name: &Spanned<String>) -> &str {
    match locations_named(name.get_ref())[..] {
        [location] => location.name,
        _ => name.get_ref(),
    }
}

fn location_node(name: &Spanned<String>) -> Node {
    Node {
        span: name.span(),
        value: Value::String(name.get_ref().clone()),
    }
}

fn check_choose(spec: &CombinationsSpec, available: usize) -> Result<(), Diagnostic> {
    let choose = *spec.choose.get_ref();
    let span = spec.choose.span();

    if !(1..=available).contains(&choose) {
        let message = format!("cannot choose {choose} of {available} locations");
        let help = "choose at least 1, and at most as many as `from` lists";
        return Err(Diagnostic::new_with_help(message, span, help));
    }

    let length = choose + spec.plus.len();
    if length > COMBINED_LOCATIONS {
        let message =
            format!("each combination has {length} locations; the limit is {COMBINED_LOCATIONS}");
        return Err(Diagnostic::unlabeled(message, span));
    }
    Ok(())
}

fn check_distinct(plus: &[Spanned<String>], from: &[Spanned<String>]) -> Result<(), Diagnostic> {
    let mut seen = BTreeSet::new();
    for name in plus.iter().chain(from) {
        if !seen.insert(canonical_name(name)) {
            let message = format!("`{}` is listed twice", name.get_ref());
            let help = "list each location once, either in `from` or in `plus`";
            return Err(Diagnostic::new_with_help(message, name.span(), help));
        }
    }
    Ok(())
}

/// Checks the number of combinations before any of them is built.
fn check_count(
    available: usize,
    choose: usize,
    budget: CaseBudget,
    span: &SourceRange,
) -> Result<(), Diagnostic> {
    let cases = binomial(available as u64, choose as u64)
        .and_then(|count| count.checked_mul(budget.cases_so_far));
    let cases = match cases {
        Some(cases) if cases <= budget.limit => return Ok(()),
        Some(cases) => cases.to_string(),
        None => format!("more than {:.0e}", u64::MAX / 2),
    };

    let message = format!(
        "choosing {choose} of {available} locations produces {cases} cases; the limit is {}",
        budget.limit
    );
    let help = "use fewer locations, or raise the limit: [limits] cases = …";
    let search_help = "if only `replicas` varies, an objective such as minimize = \"read.p99\" searches among them";
    Err(Diagnostic::new_with_help(message, span.clone(), help).with_help(search_help))
}

/// The number of ways to choose `k` of `n` items, for `k` ≤ `n`; `None` if it is too large.
fn binomial(n: u64, k: u64) -> Option<u64> {
    let mut count: u64 = 1;
    for step in 1..=k {
        // This is the number of ways to choose `step` of `n - k + step`, so nothing is rounded.
        let next = u128::from(count) * u128::from(n - k + step) / u128::from(step);
        count = u64::try_from(next).ok()?;
    }
    Some(count)
}

/// Adds a help to errors in a case whose replicas are a combination, if the errors concern a
/// replica that the policy names, such as its primary.
pub(in crate::load) fn add_help_for_roles(errors: Diagnostics, document: &Document) -> Diagnostics {
    for path in namespace_paths(document, &["replication"]) {
        for policy in document.entries(&path) {
            for role in ROLES {
                if let Some(replicas) = policy.node.get(role)
                    && errors
                        .iter()
                        .any(|error| error.primary.span == replicas.span)
                {
                    let names = match replicas.as_str() {
                        Some(_) => format!("[{}]", replicas.to_inline()),
                        None => replicas.to_inline(),
                    };
                    return errors.with_help(&format!(
                        "every combination needs the `{role}`; choose only the other replicas: \
                         {{ choose = …, from = […], plus = {names} }}"
                    ));
                }
            }
        }
    }
    errors
}
