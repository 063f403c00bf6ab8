//! Tests exporting the "Catch the old value" game as an HTML file. See `tests/browser/game/` for
//! the in-browser tests.

mod engine;
mod stored;

use snapbox::str;

use crate::edgelag::TestDir;

#[test]
fn exported_game_links_to_given_playground() {
    let dir = TestDir::empty();
    dir.edgelag("play -o catch.html --playground more/</script>.html")
        .run()
        .exits(0);

    let page = dir.text("catch.html");
    assert!(page.contains(r#""playground":"more/\u003c/script>.html""#));
}

#[test]
fn playground_export_requires_engine() {
    TestDir::empty()
        .edgelag("play preset:etcd -o other.html")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: writing the playground to a file requires --engine

"#]]);
}
