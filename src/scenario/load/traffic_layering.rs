//! `trace` and `arrivals` exclude each other, so the one in the upper layer replaces the one below.

use crate::text::{Document, Node, quoted};

/// Removes from a scenario what the clients layered over it replace: `trace` replaces `arrivals`,
/// `mix`, `day` and the choice of keys; `arrivals` replaces `trace`.
pub(crate) fn remove_replaced_traffic(base: &mut Document, clients: Option<&Node>) {
    for clients in clients.and_then(Node::as_table).into_iter().flatten() {
        let Some(over) = clients.node.as_table() else {
            continue;
        };
        let has = |key| over.get(key).is_some_and(|node| !node.is_off());
        let replaced_keys: &[&str] = match (has("trace"), has("arrivals")) {
            (true, false) => &["arrivals", "mix", "day", "keys", "write_keys"],
            (false, true) => &["trace"],
            _ => &[],
        };
        for key in replaced_keys {
            base.take(&format!("client.{}.{key}", quoted(&clients.key)));
        }
    }
}
