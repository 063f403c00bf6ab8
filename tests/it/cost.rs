//! Tests cost reporting, `edgelag list prices`, and diagnostics for invalid prices.

use indoc::{formatdoc, indoc};
use snapbox::str;

use edgelag_model::price::price_lists;
use edgelag_test_support::fixtures::cost::{LISTED, fixed_rate_workload};
use edgelag_test_support::repository::has_extension;
use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

use crate::edgelag::TestDir;

/// Checks that a run reports and compares its variants' costs, and that the charts and the report
/// escape HTML in namespace names.
#[test]
fn costs_are_reported_and_compared() {
    let priced = LISTED.replace(
        "price.list = 'workers-kv-paid'",
        indoc! {"
            cache.edge.ttl = '10s'
            price.origin_requests.each_million = 1_000
            price.base_per_month = 1"},
    );

    let text = fixed_rate_workload(&priced)
        .replace("'listed'", "'<script>alert(1)</script>'")
        .replace(
            "[namespace.listed]",
            "[namespace.'<script>alert(1)</script>']",
        );
    let text = formatdoc! {"
        {text}[variant.'=as it is']
        [variant.longer.namespace.'<script>alert(1)</script>'.cache.edge]
        ttl = '5min'
    "};
    let dir = TestDir::empty().file("s.toml", text);
    let stdout = dir
        .edgelag("run s.toml -o out -v")
        .run()
        .exits(0)
        .unwrapped_stdout();

    assert!(
        stdout.contains("=as it is") && stdout.contains("$25,100"),
        "{stdout}"
    );
    let rows = dir.text("out/comparison.csv");
    let row = rows
        .lines()
        .find(|row| row.contains(",*,*,cost,per_month,USD,"))
        .expect("it is compared");
    assert!(row.ends_with(",b lower,*"), "{row}");

    for chart in dir
        .file_names("out")
        .iter()
        .filter(|name| has_extension(name, "svg"))
    {
        assert!(!dir.text(&format!("out/{chart}")).contains("<script"));
    }
    assert!(!dir.text("out/report.html").contains("<script>alert"));
}

#[test]
fn lists_every_price_list_with_source() {
    let dir = TestDir::empty();
    let listing = dir.edgelag("list prices").run().exits(0).stdout();
    for (name, list) in price_lists() {
        assert!(listing.contains(name.as_str()), "{name}: {listing}");
        assert!(listing.contains(&list.about), "{name}: {listing}");

        let details = dir
            .edgelag(&format!("list prices {name}"))
            .run()
            .exits(0)
            .stdout();
        assert!(details.contains(&list.source), "{name}: {details}");
        assert!(details.contains(&list.date), "{name}: {details}");
    }
}

#[test]
fn misspelled_price_list_gets_suggestion() {
    let error = TestDir::empty()
        .edgelag("list prices worker-kv-paid")
        .run()
        .exits(2)
        .stderr();
    assert_text(
        &error,
        str![[r#"
error: unknown price list `worker-kv-paid`
  = help: did you mean `workers-kv-paid`?

"#]],
    );
}

/// Adds an invalid `price` table to the small scenario and returns the errors from `edgelag check`.
fn price_errors(price: &str) -> String {
    let priced = SMALL.replace("cache.edge", &format!("price = {{ {price} }}\ncache.edge"));
    let dir = TestDir::empty().file("s.toml", priced);
    dir.edgelag("check s.toml").run().exits(2).stderr()
}

#[test]
fn price_errors_include_position() {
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
        "egress = { each_gb = 1, each_region = true }",
        "storage = { each_gb = 1, each_location = true }",
    ] {
        messages.add(format!("price = {{ {price} }}"), price_errors(price));
    }

    messages.assert_eq(stored(
        "cost/mistakes/invalid_prices_are_reported_with_their_position",
    ));
}
