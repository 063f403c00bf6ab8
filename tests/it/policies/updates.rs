//! Updates that cannot be lost.

use super::draw::Draw;
use crate::lab::trial;

const MIXES: [&str; 2] = ["{ read = 0.5, update = 0.5 }", "{ update = 1 }"];

/// A successful update builds on the newest version at the replica that orders writes:
/// compare-and-set rejects all others, and an owner performs the change itself. So no update has an
/// outdated base, and without other writes the final value includes all updates, whatever fails.
#[test]
fn compare_and_set_and_an_owner_lose_no_update() {
    let (mut updates, mut conflicts) = (0, 0);
    for index in 0..240 {
        let mut draw = Draw::new("updates", index, 1, 5);
        let policy = match (draw.n(), draw.from(0, 2)) {
            (1, _) => draw.quorum(1, 1, "none"),
            (_, 0) => {
                let modes = [
                    "\"asynchronous\"",
                    "{ semi-synchronous = 1 }",
                    "\"synchronous\"",
                    "{ dynamic = 1 }",
                ];
                let from = draw.one_of(&["nearest", "primary"]);
                draw.primary_backup(&modes, from)
            }
            _ => draw.consensus(&[
                "\"lease\"",
                "\"read-index\"",
                "\"log\"",
                "\"follower\"",
                "\"local\"",
                "{ past = \"1s\" }",
            ]),
        };
        let mut more = if draw.coin() {
            draw.outages()
        } else {
            String::new()
        };
        let how = [
            "updates = \"at-owner\"",
            "updates.compare-and-set = { retries = 4, backoff = \"100ms\" }",
        ];
        more += draw.one_of(&how);
        more += draw.one_of(&["", "\ncache.edge = { ttl = \"1s\" }"]);
        let retries = draw.one_of(&["", "retries = { retries = 1, backoff = \"150ms\" }"]);
        let text = draw.scenario(&policy, &more) + &draw.clients(&MIXES, retries);
        let tally = &trial(&text).namespaces[0];
        let lost = tally.all.updates;
        assert_eq!(
            (lost.blind, lost.overwritten),
            (0, 0),
            "scenario {index}:\n{text}"
        );
        let (kept, all) = tally.updates_kept.as_fraction();
        assert_eq!(kept, all, "scenario {index}:\n{text}");
        updates += all;
        let op = tally.all.op(edgelag_core::model::workload::OpKind::Update);
        conflicts += op.retries;
    }
    assert!(
        updates > 10_000 && conflicts > 1_000,
        "{updates} updates, {conflicts} retries"
    );
}
