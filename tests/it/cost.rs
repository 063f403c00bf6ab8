//! Costs in the output of the program, `edgelag list prices`, and errors in prices.

use indoc::{formatdoc, indoc};
use snapbox::str;

use edgelag_model::price::price_lists;
use edgelag_test_support::fixtures::cost::{LISTED, in_step};
use edgelag_test_support::repository::has_extension;
use edgelag_test_support::scenario_text::SMALL;
use edgelag_test_support::snapshot::{Transcript, assert_text, stored};

use crate::edgelag::Folder;

/// Comparisons include costs, and names are escaped.
#[test]
fn costs_are_reported_and_compared() {
    let priced = LISTED.replace(
        "price.list = 'workers-kv-paid'",
        indoc! {"
            cache.edge.ttl = '10s'
            price.origin_requests.each_million = 1_000
            price.base_per_month = 1"},
    );

    let text = in_step(&priced)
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
    let folder = Folder::empty().file("s.toml", text);
    let told = folder
        .edgelag("run s.toml -o out -v")
        .run()
        .exits(0)
        .sentences();

    assert!(
        told.contains("=as it is") && told.contains("$25,100"),
        "{told}"
    );
    let rows = folder.text("out/comparison.csv");
    let row = rows
        .lines()
        .find(|row| row.contains(",*,*,cost,per_month,USD,"))
        .expect("it is compared");
    assert!(row.ends_with(",b lower,*"), "{row}");

    for chart in folder
        .names("out")
        .iter()
        .filter(|name| has_extension(name, "svg"))
    {
        assert!(!folder.text(&format!("out/{chart}")).contains("<script"));
    }
    assert!(!folder.text("out/report.html").contains("<script>alert"));
}

#[test]
fn each_is_listed_and_shown_with_its_source() {
    let folder = Folder::empty();
    let listed = folder.edgelag("list prices").run().exits(0).stdout();
    for (name, list) in price_lists() {
        assert!(listed.contains(name.as_str()), "{name}: {listed}");
        assert!(listed.contains(&list.about), "{name}: {listed}");

        let shown = folder
            .edgelag(&format!("list prices {name}"))
            .run()
            .exits(0)
            .stdout();
        assert!(shown.contains(&list.source), "{name}: {shown}");
        assert!(shown.contains(&list.date), "{name}: {shown}");
    }
}

#[test]
fn a_misspelt_list_gets_a_suggestion() {
    let error = Folder::empty()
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
        "egress = { each_gb = 1, each_region = true }",
        "storage = { each_gb = 1, each_location = true }",
    ] {
        messages.add(format!("price = {{ {price} }}"), errors(price));
    }

    messages.assert_eq(stored(
        "cost/mistakes/invalid_prices_are_reported_with_their_position",
    ));
}
