//! Error messages for invalid prices.

use crate::edgelag::{Folder, SMALL};
use crate::snapshot::{Transcript, stored};

/// The error messages for prices in the namespace of the small scenario.
fn errors(price: &str) -> String {
    let priced = SMALL.replace("cache.edge", &format!("price = {{ {price} }}\ncache.edge"));
    let folder = Folder::empty().file("s.toml", priced);
    folder.edgelag("check s.toml").run().exits(2).stderr()
}

#[test]
fn invalid_prices_are_reported_with_their_position() {
    let mut messages = Transcript::default();
    for price in [
        "list = 'workers-kv-payd'",
        "list = 'nothing like it'",
        "",
        "reads = { each_million = -1 }",
        "base_per_month = nan",
        "egress = { each_gb = inf }",
        "reads = { each_milion = 1 }",
        "egress = { each_gb = 1, included = 100 }",
        "reads = { each_million = 1, unit = '1kB' }",
        "egress = { each_gb = 1, each_replica = true }",
        "storage = { each_gb = 1, each_location = true }",
    ] {
        messages.add(format!("price = {{ {price} }}"), errors(price));
    }

    messages.assert_eq(stored(
        "cost/mistakes/invalid_prices_are_reported_with_their_position",
    ));
}
