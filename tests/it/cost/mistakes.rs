//! Error messages for invalid prices.

use crate::edgelag::{Folder, SMALL};

/// The error messages for prices in the namespace of the small scenario.
fn errors(price: &str) -> String {
    let priced = SMALL.replace("cache.edge", &format!("price = {{ {price} }}\ncache.edge"));
    let folder = Folder::empty().file("s.toml", priced);
    folder.edgelag("check s.toml").run().exits(2).stderr()
}

#[test]
fn invalid_prices_are_reported_with_their_position() {
    for (price, words) in [
        (
            "list = 'workers-kv-payd'",
            "error: unknown price list `workers-kv-payd`",
        ),
        (
            "list = 'workers-kv-payd'",
            "help: did you mean `workers-kv-paid`?",
        ),
        (
            "list = 'nothing like it'",
            "help: available price lists: workers-kv-paid, vercel-edge-config, ",
        ),
        ("", "error: `price` sets no prices"),
        (
            "",
            "help: name a list, such as price.list = \"workers-kv-paid\"",
        ),
        (
            "reads = { each_million = -1 }",
            "error: `-1` is not a price",
        ),
        ("base_per_month = nan", "error: `NaN` is not a price"),
        (
            "egress = { each_gb = inf }",
            "help: write US dollars, 0 or more, such as 0.50",
        ),
        (
            "reads = { each_milion = 1 }",
            "help: did you mean `each_million`?",
        ),
        (
            "egress = { each_gb = 1, included = 100 }",
            "error: `100` has no unit",
        ),
        (
            "reads = { each_million = 1, unit = '1kB' }",
            "error: `unit` has no effect in `reads`",
        ),
        (
            "egress = { each_gb = 1, each_replica = true }",
            "error: `each_replica` has no effect in `egress`",
        ),
        (
            "storage = { each_gb = 1, each_location = true }",
            "error: unknown key `each_location`",
        ),
    ] {
        let errors = errors(price);
        assert!(
            errors.contains(words) && errors.contains("s.toml:13:"),
            "{price}:\n{errors}"
        );
        assert_eq!(errors.matches("error:").count(), 1, "{price}:\n{errors}");
    }
}
