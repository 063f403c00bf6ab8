//! Rejects scenarios that `serve` doesn't support.

use edgelag_cli::failure::CliError;
use edgelag_model::case::{Case, ClientGroup};
use edgelag_scenario::Scenario;

use crate::args::ServeArgs;

/// Checks that `scenario` can be served with `args`.
pub(super) fn check(scenario: &Scenario, args: &ServeArgs) -> Result<(), CliError> {
    let [case] = &scenario.cases[..] else {
        return Err(CliError::user(format!(
            "`serve` needs a single system, but the scenario has {} cases",
            scenario.cases.len()
        ))
        .with_help("use a scenario without `sweep`, `variant` and `compare`, and give each incident one place and a `start`"));
    };
    check_namespaces(case)?;

    if args.no_traffic {
        return Ok(());
    }
    if let Some(problem) = unsupported_traffic(case) {
        return Err(CliError::user(problem).with_help("remove all simulated clients: --no-traffic"));
    }
    check_reads(scenario, args)
}

fn check_namespaces(case: &Case) -> Result<(), CliError> {
    for namespace in &case.namespaces {
        let name = &namespace.name;
        if namespace.conflicts.merges() {
            return Err(CliError::user(format!(
                "the replicas of namespace `{name}` merge concurrent writes; `serve` cannot merge \
                 values"
            )));
        }
        if namespace.change_stream.is_some() {
            return Err(CliError::user(format!(
                "the values of namespace `{name}` arrive from another one, which `serve` does \
                 not support"
            ))
            .with_help("remove `source`"));
        }
    }
    Ok(())
}

/// Returns an error message for the first unsupported workload: a flow, a multi-key read, or a
/// trace.
fn unsupported_traffic(case: &Case) -> Option<String> {
    if let Some(flow) = case.flows.first() {
        let name = &flow.name;
        return Some(format!(
            "clients `{name}` have `steps`, which `serve` does not simulate"
        ));
    }

    for group in &case.client_groups {
        let name = &group.name;
        if case.step_for(group).is_some_and(|step| step.keys > 1) {
            return Some(format!(
                "clients `{name}` read several keys at once, which `serve` does not support"
            ));
        }
    }

    let name = &case.trace_clients().next()?.name;
    Some(format!(
        "clients `{name}` replay a trace, which `serve` does not support"
    ))
}

/// Checks the session's expected read count against the scenario's operation limit. Unlike a normal
/// run, `serve` can't fall back to sampling.
fn check_reads(scenario: &Scenario, args: &ServeArgs) -> Result<(), CliError> {
    let rate: f64 = scenario.cases[0]
        .client_groups
        .iter()
        .map(ClientGroup::reads_per_second)
        .sum();
    let reads = rate * args.duration.as_secs_f64();
    let limit = scenario.max_operations as f64;
    if reads <= limit {
        return Ok(());
    }

    Err(CliError::user(format!(
        "the scenario's clients would read {reads:.1e} times in this session, and `serve` \
         simulates every read; the limit is {limit:.1e}"
    ))
    .with_help(
        "remove all simulated clients, so that only your own reads fill the caches: \
         --no-traffic",
    )
    .with_help("or end the session earlier: --duration TIME"))
}
