//! Expands n-choose-k location sweeps, so users don't have to list every placement. For example,
//! `{ choose = 2, from = ["IAD", "FRA", "SIN"] }` yields all three pairs.

use std::collections::BTreeSet;

use itertools::Itertools;

use edgelag_base::Spanned;
use edgelag_base::limits::COMBINED_LOCATIONS;
use edgelag_model::topology::{Territory, locations_named, provider_regions};

use crate::load::workloads::namespace_paths;
use crate::spec::locations::{CombinationsSpec, LocationNames};
use crate::text::{Diagnostic, Diagnostics, Document, Node, SourceRange, Table, Value};

/// Replication policy parameters that refer to specific replicas.
const ROLES: [&str; 4] = ["primary", "leader", "witnesses", "arbiters"];

/// Returns true if `table` defines combinations rather than nested sweep axes.
pub(super) fn is_combinations(table: &Table) -> bool {
    table.get("choose").is_some_and(Node::is_scalar)
}

/// Returns the `namespace.NAME.replicas` paths that hold a combinations table instead of a list.
pub(in crate::load) fn replica_combination_paths(document: &Document) -> Vec<String> {
    let mut paths = namespace_paths(document, &["replicas"]);
    paths.retain(|path| document.table(path).is_some_and(is_combinations));
    paths
}

/// Tracks a sweep's case count against its limit. Each `{ choose, from }` axis multiplies the case
/// count by its number of combinations.
#[derive(Clone, Copy)]
pub(super) struct CaseBudget {
    /// The sweep's case count, excluding the axis being expanded.
    pub(super) cases_so_far: u64,
    pub(super) limit: u64,
}

/// Expands a combinations table into location lists, each starting with the `plus` locations. The
/// lists, and the chosen locations within each list, follow the order of `from`.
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

/// A validated `{ choose, from, plus }` table.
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

    /// Returns the number of combinations, or `None` on overflow.
    pub(in crate::load) fn count(&self) -> Option<u64> {
        binomial(self.from.len() as u64, self.choose as u64)
    }

    /// Builds one location list: `plus`, followed by the `from` entries at `positions`.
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

/// Resolves `from` to candidate locations. A cloud provider, country, or continent expands to its
/// locations, minus any listed in `plus`.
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

/// Resolves an alias for a built-in location to its canonical name. Other names pass through
/// unchanged.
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

/// Checks the resulting case count against `budget` without enumerating the combinations.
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

/// Computes the binomial coefficient C(n, k), or returns `None` on overflow. Requires `k <= n`.
fn binomial(n: u64, k: u64) -> Option<u64> {
    let mut count: u64 = 1;
    for step in 1..=k {
        // The quotient is C(n - k + step, step), so the division is exact.
        let next = u128::from(count) * u128::from(n - k + step) / u128::from(step);
        count = u64::try_from(next).ok()?;
    }
    Some(count)
}

/// Suggests `plus` if an error points at a replica role, such as `primary`. Call this when a
/// `{ choose, from }` sweep picks the replicas, since it may omit that role's location.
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
