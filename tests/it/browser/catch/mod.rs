//! "Catch the old value" in a browser. Motion is reduced, so no test waits for an animation.

mod class;
mod picture;
mod scenes;
mod stored;
mod truth;

use serde_json::Value;

use super::DESK;
use super::driver::{Browser, Screen};
use crate::edgelag::Folder;

/// The written page in a browser.
struct Page {
    folder: Folder,
    browser: Browser,
    screen: Screen,
}

impl Page {
    /// `ending` follows the name of the file in the address.
    fn open(ending: &str, screen: Screen) -> Page {
        let page = Page {
            browser: Browser::start(),
            folder: Folder::empty(),
            screen,
        };
        page.folder.edgelag("play -o catch.html").run().exits(0);
        page.load(ending);
        page
    }

    /// Loads the page anew, also if only the part after `#` differs.
    fn load(&self, ending: &str) {
        self.browser.open_address("about:blank", self.screen);
        self.browser.open_still(
            &format!("file://{}{ending}", self.folder.at("catch.html").display()),
            self.screen,
        );
    }

    fn value(&self, expression: &str) -> Value {
        self.browser.eval(&format!("return {expression}"))
    }

    /// The two lines at the top contain these words. Without motion, a scene is complete after
    /// three frames.
    #[track_caller]
    fn says(&self, words: &str) {
        let frames = ".then(() => new Promise(requestAnimationFrame))".repeat(3);
        let top = self.value(&format!(
            "Promise.resolve(){frames}.then(() => document.querySelector('header').innerText)"
        ));
        assert!(
            top.as_str().is_some_and(|top| top.contains(words)),
            "{top} instead of {words}: {:?}",
            self.browser.console()
        );
    }

    /// Nothing is on the console, and nothing but the file was requested.
    #[track_caller]
    fn assert_quiet(&self) {
        assert_eq!(self.browser.console(), [""; 0]);
        let own = [
            &format!("file://{}", self.folder.at("catch.html").display()),
            "data:",
            "chrome",
            "about:",
        ];
        let mut requests = self.browser.requests();
        requests.retain(|address| !own.iter().any(|start| address.starts_with(start)));
        assert_eq!(requests, [""; 0]);
    }
}
