//! Checks of clients that list keys.

use crate::spec::file::{ClientSpec, NamespaceSpec};
use crate::text::Diagnostic;
use edgelag_core::case::Population;

/// Allowed number of keys with the same prefix; the maximum is that of a list in Workers KV.
const KEYS: std::ops::RangeInclusive<u16> = 1..=1_000;

/// Checks the lists of the clients of a namespace.
pub(crate) fn check_lists<'a>(
    spec: &NamespaceSpec,
    clients: impl Iterator<Item = (&'a ClientSpec, &'a Population)>,
    errors: &mut Vec<Diagnostic>,
) {
    let mut report =
        |problem: String, place, help: &str| errors.push(Diagnostic::at(problem, place, help));
    let merges = spec
        .conflicts
        .as_ref()
        .is_some_and(|rule| rule.get_ref().merges());
    let quota = spec
        .quota
        .as_ref()
        .map(edgelag_core::base::Spanned::get_ref);
    for (clients, population) in clients {
        if let Some(keys) = &clients.keys_per_list {
            if !KEYS.contains(keys.get_ref()) {
                let problem = format!(
                    "`keys_per_list` is {}; it must be from 1 to 1000",
                    keys.get_ref()
                );
                report(
                    problem,
                    keys.span(),
                    "Workers KV returns up to 1,000 keys at once",
                );
            } else if !population.lists_keys() {
                let problem =
                    "`keys_per_list` has no effect: these clients have no lists".to_owned();
                report(
                    problem,
                    keys.span(),
                    "add lists to the mix (`mix.list`), or remove `keys_per_list`",
                );
            }
        }
        let Some(mix) = clients.mix.as_ref().filter(|_| population.lists_keys()) else {
            continue;
        };
        let others = [
            ("sessions", clients.sessions.is_some()),
            ("token", clients.token.is_some()),
            ("conflicts", merges),
            (
                "quota.requests",
                quota.is_some_and(|quota| quota.requests.is_some()),
            ),
            (
                "quota.reads",
                quota.is_some_and(|quota| quota.reads.is_some()),
            ),
        ];
        for (name, _) in others.into_iter().filter(|(_, is_set)| *is_set) {
            let help = match name {
                "sessions" | "token" => "move the lists to another [client.NAME] table",
                "conflicts" => {
                    "use a rule that does not merge (arrival, clock or hybrid-clock), or remove the lists"
                }
                _ => "remove one of them",
            };
            report(
                format!("lists (`mix.list`) cannot be combined with `{name}`"),
                mix.span(),
                help,
            );
        }
    }
}
