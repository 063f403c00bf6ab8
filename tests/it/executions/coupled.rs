//! The random scenarios with everything that couples operations: updates, repair by reads, timeouts, retries, faults,
//! servers, quotas, sessions and tokens. Some combinations are invalid.

use super::draw;
use crate::random::{CITIES, Choices};

/// The text of the `index`-th scenario, the same in each run.
pub(super) fn scenario(index: u64) -> String {
    let mut choices = Choices::new(20_262, "coupled", index);
    let mut text = draw::scenario(index);
    let unit = if text.contains("ns\"") { "ns" } else { "ms" };
    let time = |choices: &mut Choices, times: &[u64]| format!("\"{}{unit}\"", choices.one_of(times));
    let mixes = [
        ("mix = { read = 0.9, write = 0.1 }", "mix = { read = 0.8, update = 0.2 }"),
        ("mix = { read = 0.7, write", "mix = { read = 0.4, update = 0.3, write"),
        ("mix = { read = 1 }", "mix = { read = 0.95, update = 0.05 }"),
    ];
    for (plain, with_updates) in mixes {
        if choices.between(0, 3) > 0 {
            text = text.replace(plain, with_updates);
        }
    }
    if choices.coin() {
        text = text.replace("quorum = { r = ", "quorum = { read_repair = \"asynchronous\", r = ");
        text = text.replace("repair = { missed", "repair = { by_reads = true, missed");
    }
    if choices.between(0, 3) == 0 {
        let expires = time(&mut choices, &[20, 70]);
        text = text.replace("\nmix = ", &format!("\nexpires = {expires}\nmix = "));
    }
    let mut namespace = String::new();
    if choices.coin() {
        namespace += &format!("timeout = {}\n", time(&mut choices, &[3, 20, 100]));
    }
    namespace += choices.one_of(&[
        "",
        "",
        "",
        "quota.writes_per_key = \"10/s\"\n",
        "conflicts.hybrid-clock.skew.normal = \"1ms\"\n",
    ]);
    if !text.contains("quorum = ") && !text.contains("gossip = ") {
        let rates = ["", "catch_up.rate = \"1000/s\"\n", "catch_up = { rate = \"1e9/s\", serves = false }\n"];
        namespace += choices.one_of(&rates);
    }
    text = text.replace("keys = { count", &format!("{namespace}keys = {{ count"));
    if choices.between(0, 2) == 0 {
        let waits =
            choices.one_of(&["", ", jitter = false", ", growth = \"linear\", give_up_after = \"9ms\""]);
        let backoff = time(&mut choices, &[1, 10]);
        let budget = choices.one_of(&["", ", budget = 0.1"]);
        let retries = format!("retries = {{ retries = 2, backoff = {backoff}{waits}{budget} }}\n");
        let sessions = "sessions = { users = 2, route_change = 0.3 }\n";
        let token = "sessions = { users = 2 }\ntoken.when_behind = \"wait\"\n";
        let other = "sessions = { users = 2 }\ntoken.when_behind = \"other-replica\"\n";
        let clients = choices.one_of(&["", sessions, token, other]).to_owned();
        text = text.replace("\nmix = ", &format!("\n{retries}{clients}mix = "));
    }
    if choices.between(0, 2) == 0 {
        let servers = choices.one_of(&[1, 3, 100, 1_000]);
        let service = time(&mut choices, &[0, 1, 5]);
        text += &format!(
            "[site.all]\nat = \"replicas\"\nservers = {servers}\nservice.replica_read.constant = {service}\n\
             service.replica_write.constant = {service}\n"
        );
    }
    if choices.coin() {
        let city = choices.one_of(&CITIES);
        let what = match choices.between(0, 5) {
            0 => format!("what.site-down = {{ at = \"{city}\" }}"),
            5 => format!("what.site-down = {{ at = \"{city}\", clients = \"next-nearest\" }}"),
            1 => format!(
                "what.site-down = {{ at = \"{city}\", caches_only = true, clients = \"next-nearest\" }}"
            ),
            2 => format!("what.cut-off.at = \"{city}\""),
            3 => format!("what.link-lossy = {{ from = \"{city}\", to = \"edges\", share = 0.3 }}"),
            _ => "what.store-down.namespaces = [\"kv\"]".to_owned(),
        };
        let [at, long, noticed] = [[20, 90], [10, 60], [0, 5]].map(|times| time(&mut choices, &times));
        let noticed =
            if what.contains("lossy") { String::new() } else { format!("noticed_after = {noticed}\n") };
        text += &format!("[fault.some]\n{what}\nat = {at}\nfor = {long}\n{noticed}");
    }
    let edge = [
        "bandwidth = \"10kB/s\"",
        "servers = 2\nservice.hit.constant = \"1ms\"",
        "servers = 2\nservice.fill.constant = \"1ms\"",
    ];
    if index.is_multiple_of(4) {
        text += &format!("[site.edge]\nat = \"edges\"\n{}\n", edge[index as usize / 4 % edge.len()]);
    }
    let existing = text.split("existing = ").nth(1).and_then(|rest| rest.split(' ').next()).unwrap_or("1");
    // A source and its receiver start with the same values.
    if choices.between(0, 2) == 0 && existing != "0.5" {
        let keys = text.split("keys = { ").nth(1).and_then(|rest| rest.split([',', ' ', '}']).nth(2));
        let (lag, batch) = (time(&mut choices, &[0, 3, 20]), time(&mut choices, &[0, 7]));
        let lost = choices.one_of(&["0", "0.3"]);
        let lag = if choices.coin() {
            format!("constant = {lag}")
        } else {
            format!("exponential.mean = \"5{unit}\"")
        };
        let order = choices.one_of(&["", ", overwrites = true", ", unordered = true, overwrites = true"]);
        let policy = choices.one_of(&[
            "primary-backup = { primary = \"IAD\" }",
            "multi-primary = {}",
            "quorum = { r = 1, w = 2 }",
            "consensus = { leader = \"FRA\" }",
        ]);
        text += &format!(
            "[namespace.copy]\nkeys = {{ count = {}, existing = {existing} }}\nreplicas = [\"FRA\", \"IAD\", \"NRT\"]\nreplication.{policy}\n\
             source = {{ namespace = \"kv\", lag.{lag}, batch = {batch}, lost = {lost}{order} }}\n\
             [client.copy]\nat = \"edges\"\nnamespace = \"copy\"\narrivals.every = {}\n",
            keys.unwrap_or("1"),
            time(&mut choices, &[2, 9])
        );
        if choices.coin() {
            text += &format!(
                "[fault.consumer]\nwhat.changes-paused = {{ namespaces = [\"copy\"], replays = {} }}\nat = {}\nfor = {}\n",
                time(&mut choices, &[5, 30]),
                time(&mut choices, &[40, 80]),
                time(&mut choices, &[1, 20])
            );
        }
    }
    text
}
