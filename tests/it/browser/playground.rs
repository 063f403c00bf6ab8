//! The playground, with the engine of the program that serves it.

mod answer;
mod editor;
mod layout;
mod library;

use std::io::{BufRead, BufReader};
use std::process::Child;

use serde_json::Value;

use super::DESK;
use super::driver::{Browser, Screen};
use crate::edgelag::{Edgelag, Folder};

/// `edgelag play` with the address of its page. It ends with the test.
pub(super) struct Served {
    child: Child,
    pub(super) address: String,
}

impl Served {
    pub(super) fn start(command: Edgelag) -> Served {
        let mut child = command.start();
        let mut line = String::new();
        BufReader::new(child.stdout.take().expect("it is a pipe"))
            .read_line(&mut line)
            .unwrap();
        let address = line
            .trim()
            .strip_prefix("open ")
            .unwrap_or_else(|| panic!("{line}"))
            .to_owned();
        Served { child, address }
    }
}

impl Drop for Served {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// The page in a browser, after its first complete run.
struct Playground {
    folder: Folder,
    browser: Browser,
    served: Served,
}

/// The answer of all trials is there.
pub(super) const FINISHED: &str = "document.documentElement.dataset.state === 'finished'";

/// Keys, as in section 17.4.2 of WebDriver.
const TAB: &str = "\u{E004}";
const ENTER: &str = "\u{E007}";
const RIGHT: &str = "\u{E014}";

impl Playground {
    /// The page as it opens without a scenario.
    fn open() -> Playground {
        Playground::open_on(DESK)
    }

    fn open_on(screen: Screen) -> Playground {
        let folder = Folder::empty();
        let command = folder.edgelag("play --only-playground --address 127.0.0.1:0");
        Playground::start(command, folder, screen)
    }

    /// The page with `mine.toml` of a folder.
    fn of_mine(folder: Folder) -> Playground {
        let command = folder.edgelag("play mine.toml --address 127.0.0.1:0");
        Playground::start(command, folder, DESK)
    }

    fn start(command: Edgelag, folder: Folder, screen: Screen) -> Playground {
        let browser = Browser::start();
        let served = Served::start(command);
        browser.open_address(&served.address, screen);
        browser.wait_for(FINISHED);
        Playground {
            folder,
            browser,
            served,
        }
    }

    fn eval(&self, expression: &str) -> Value {
        self.browser.eval(&format!("return {expression}"))
    }

    /// The visible text of the first element that matches, with single spaces between its words.
    fn text(&self, selector: &str) -> String {
        let text = self.eval(&format!("document.querySelector({selector:?}).innerText"));
        let text = text
            .as_str()
            .unwrap_or_else(|| panic!("{selector}: {text}"));
        text.split_whitespace().collect::<Vec<_>>().join(" ")
    }

    /// The number of matching elements that the reader can see.
    fn visible(&self, selector: &str) -> u64 {
        let count = self.eval(&format!(
            "[...document.querySelectorAll({selector:?})].filter((it) => it.checkVisibility()).length"
        ));
        count.as_u64().expect("it is a count")
    }

    /// Moves the first slider one step up with the keyboard, and waits for the answer.
    fn slide(&self) {
        self.eval("document.querySelector('[type=range]').focus()");
        self.browser.press(RIGHT);
        self.browser.wait_for(FINISHED);
    }

    /// Opens a scenario by a link to it.
    fn go_to(&self, name: &str) {
        self.eval("delete document.documentElement.dataset.state");
        self.eval(&format!("location.hash = {name:?}"));
        self.browser.wait_for(FINISHED);
    }

    /// The console is empty, and the page asked only its own server.
    fn assert_silent(&self) {
        assert_eq!(self.browser.console(), Vec::<String>::new());

        let own = [&self.served.address, "data:", "blob:", "chrome"];
        let mut foreign = self.browser.requests();
        foreign.retain(|url| !own.iter().any(|start| url.starts_with(start)));
        assert_eq!(foreign, Vec::<String>::new());
    }
}
