//! Scenarios of the reader's own.

use super::{FINISHED, Playground};
use crate::edgelag::{Folder, SMALL};

impl Playground {
    fn edit(&self, from: &str, to: &str) {
        self.browser.eval(&format!(
            "const editor = document.getElementById('editor');
             editor.value = editor.value.replace({from:?}, {to:?});
             editor.dispatchEvent(new Event('input'));"
        ));
    }
}

/// An error stands in place of the answer, leads to its line, and disappears with its cause.
#[test]
#[ignore = "needs Chromium"]
fn errors_appear_while_typing() {
    let page = Playground::open();
    page.go_to("quickstart");
    page.edit("horizon", "horizn");
    page.browser
        .wait_for("document.querySelector('#errors button')?.textContent === 'Line 11'");
    assert_eq!(page.text("#answer"), "");

    page.browser.click("#errors button");
    assert_eq!(page.eval("document.activeElement.id"), "editor");
    assert_eq!(page.text(".marks mark"), "horizn");

    page.edit("horizn", "horizon");
    page.browser.wait_for(FINISHED);
    assert_eq!(page.text("#errors"), "");
    page.assert_silent();
}

/// The page contains the files that its scenario names.
#[test]
#[ignore = "needs Chromium"]
fn scenarios_can_name_files() {
    let folder = Folder::empty()
        .file("base.toml", SMALL)
        .file("mine.toml", "extends = \"base.toml\"\ntrials = 3\n");
    let page = Playground::of_mine(folder);
    assert_eq!(page.text("#state"), "Simulated in 3 trials");
    page.assert_silent();
}
