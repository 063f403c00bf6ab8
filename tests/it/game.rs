//! The page of "Catch the old value" as a file. `tests/browser/game/` plays it in a browser.

mod engine;
mod stored;

use snapbox::str;

use crate::edgelag::Folder;

#[test]
fn a_file_links_to_the_playground_that_it_is_given() {
    let folder = Folder::empty();
    folder
        .edgelag("play -o catch.html --playground more/</script>.html")
        .run()
        .exits(0);

    let page = folder.text("catch.html");
    assert!(page.contains(r#""playground":"more/\u003c/script>.html""#));
}

#[test]
fn the_playground_as_a_file_needs_an_engine() {
    Folder::empty()
        .edgelag("play preset:etcd -o other.html")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: writing the playground to a file requires --engine

"#]]);
}
