//! A headless Chromium, driven over the WebDriver protocol (W3C) by ChromeDriver.

use std::fmt::Debug;
use std::io::{BufRead, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

use base64::Engine;
use base64::prelude::BASE64_STANDARD as BASE64;
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::edgelag::until;

/// A browser with one window. Dropping it ends the browser and the driver.
#[derive(Debug)]
pub(crate) struct Browser {
    /// URL of the session.
    session: String,
    driver: Child,
    /// Removed after the browser has ended.
    _profile: TempDir,
}

/// Size of the viewport in CSS pixels.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Screen {
    pub(crate) width: u32,
    pub(crate) height: u32,
    /// Sets the preferred colour scheme.
    pub(crate) is_dark: bool,
}

/// Disables all network requests by the browser itself.
const CHROMIUM: [&str; 9] = [
    "--headless=new",
    "--no-sandbox",
    "--disable-gpu",
    "--disable-quic",
    "--no-first-run",
    "--disable-background-networking",
    "--disable-component-update",
    "--disable-sync",
    "--disable-dev-shm-usage",
];

impl Browser {
    /// Starts a browser. Panics if Chromium or ChromeDriver is not in `PATH`.
    pub(crate) fn start() -> Browser {
        let chromium = ["chromium", "chromium-browser", "google-chrome"]
            .into_iter()
            .find_map(in_path)
            .expect("this test needs Chromium in PATH");
        let chromedriver = in_path("chromedriver").expect("this test needs ChromeDriver in PATH");
        let profile = TempDir::with_prefix("edgelag-browser-").unwrap();

        // It chooses a free port for one version of IP, and ends if that is taken in the other.
        let (driver, port) = (0..5)
            .find_map(|_| start_driver(&chromedriver))
            .expect("ChromeDriver says its port");
        let mut args: Vec<String> = CHROMIUM.iter().map(|&arg| arg.to_owned()).collect();
        args.push(format!("--user-data-dir={}", profile.path().display()));

        // Allows multiple downloads without a prompt.
        let prefs = json!({ "profile.default_content_setting_values.automatic_downloads": 1 });
        let wanted = json!({ "capabilities": { "alwaysMatch": {
            "goog:chromeOptions": { "args": args, "binary": chromium, "prefs": prefs },
            "goog:loggingPrefs": { "browser": "ALL", "performance": "ALL" },
        }}});
        let mut browser = Browser {
            session: format!("http://127.0.0.1:{port}/session"),
            driver,
            _profile: profile,
        };
        let created = browser.post("", &wanted);
        let id = created["sessionId"]
            .as_str()
            .unwrap_or_else(|| panic!("no session: {created}"))
            .to_owned();
        browser.session = format!("{}/{id}", browser.session);
        browser
    }

    /// Opens a file in a viewport of this size.
    pub(crate) fn open(&self, file: &Path, screen: Screen) {
        self.open_address(&format!("file://{}", file.display()), screen);
    }

    /// Opens an address in a viewport of this size.
    pub(crate) fn open_address(&self, address: &str, screen: Screen) {
        self.navigate(address, screen, "no-preference");
    }

    /// Opens an address for a user who prefers reduced motion.
    pub(crate) fn open_still(&self, address: &str, screen: Screen) {
        self.navigate(address, screen, "reduce");
    }

    fn navigate(&self, address: &str, screen: Screen, motion: &str) {
        let Screen {
            width,
            height,
            is_dark,
        } = screen;
        let metrics = json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 600 });
        self.devtools("Emulation.setDeviceMetricsOverride", &metrics);

        let scheme = if is_dark { "dark" } else { "light" };
        let media = json!({ "features": [
            { "name": "prefers-color-scheme", "value": scheme },
            { "name": "prefers-reduced-motion", "value": motion },
        ] });
        self.devtools("Emulation.setEmulatedMedia", &media);
        self.post("/url", &json!({ "url": address }));
    }

    /// Runs a function body in the page and returns its result.
    pub(crate) fn eval(&self, body: &str) -> Value {
        self.post("/execute/sync", &json!({ "script": body, "args": [] }))
    }

    /// Waits until an expression is true in the page.
    #[track_caller]
    pub(crate) fn wait_for(&self, expression: &str) {
        until(expression, || {
            self.eval(&format!("return Boolean({expression})")) == json!(true)
        });
    }

    /// Waits until a condition outside the page is true.
    #[track_caller]
    pub(crate) fn until(&self, what: &str, holds: impl Fn() -> bool) {
        until(what, || {
            // Chromium completes downloads only while it is active.
            self.eval("return 0");
            holds()
        });
    }

    /// Presses keys: `\u{E007}` is Enter, `\u{E014}` the right arrow (WebDriver, 17.4.2).
    pub(crate) fn press(&self, keys: &str) {
        let actions: Vec<Value> = keys
            .chars()
            .flat_map(|key| {
                ["keyDown", "keyUp"].map(|what| json!({ "type": what, "value": key.to_string() }))
            })
            .collect();
        self.post(
            "/actions",
            &json!({ "actions": [{ "type": "key", "id": "keys", "actions": actions }] }),
        );
    }

    /// Presses a pointer, "mouse" or "touch", at the first point of the viewport and lifts it at
    /// the last.
    pub(crate) fn swipe(&self, pointer: &str, points: &[[i32; 2]]) {
        let to = |[x, y]: &[i32; 2]| json!({ "type": "pointerMove", "x": x, "y": y });
        let mut actions: Vec<Value> = points.iter().map(to).collect();
        actions.insert(1, json!({ "type": "pointerDown", "button": 0 }));
        if points.len() > 1 {
            // A finger that leaves in motion starts a fling, and Chromium takes the next tap to
            // stop that.
            actions.push(json!({ "type": "pause", "duration": 200 }));
        }
        actions.push(json!({ "type": "pointerUp", "button": 0 }));

        let parameters = json!({ "pointerType": pointer });
        let source = json!({ "type": "pointer", "id": pointer, "parameters": parameters, "actions": actions });
        let done = self.post("/actions", &json!({ "actions": [source] }));
        assert!(done.is_null(), "{points:?}: {done}");
    }

    /// Clicks the centre of the first element that matches a selector, after scrolling to it.
    pub(crate) fn click(&self, selector: &str) {
        self.eval(&format!(
            "document.querySelector({selector:?})?.scrollIntoView({{ block: 'center', behavior: \
             'instant' }})"
        ));
        let found = self.post(
            "/element",
            &json!({ "using": "css selector", "value": selector }),
        );
        let element = found
            .as_object()
            .and_then(|object| object.values().next())
            .and_then(Value::as_str);
        let element = element.unwrap_or_else(|| panic!("{selector}: {found}"));
        let clicked = self.post(&format!("/element/{element}/click"), &json!({}));
        assert!(clicked.is_null(), "{selector}: {clicked}");
    }

    /// Sets the download folder.
    pub(crate) fn download_into(&self, folder: &Path) {
        let params = json!({ "behavior": "allow", "downloadPath": folder });
        self.devtools("Browser.setDownloadBehavior", &params);
    }

    /// New console messages since the last call.
    pub(crate) fn console(&self) -> Vec<String> {
        self.log("browser")
            .iter()
            .map(|entry| entry["message"].as_str().unwrap_or_default().to_owned())
            .collect()
    }

    /// URLs requested since the last call.
    pub(crate) fn requests(&self) -> Vec<String> {
        let entries = self.log("performance");
        let events = entries.iter().filter_map(|entry| {
            let event: Value = serde_json::from_str(entry["message"].as_str()?).ok()?;
            let event = &event["message"];
            let url = event["params"]["request"]["url"].as_str()?.to_owned();
            (event["method"] == "Network.requestWillBeSent").then_some(url)
        });
        events.collect()
    }

    /// A screenshot of the full page as PNG.
    pub(crate) fn picture(&self) -> Vec<u8> {
        let shot = self.devtools(
            "Page.captureScreenshot",
            &json!({ "captureBeyondViewport": true }),
        );
        BASE64
            .decode(shot["data"].as_str().expect("a picture has data"))
            .expect("it is in Base64")
    }

    fn log(&self, kind: &str) -> Vec<Value> {
        let entries = self.post("/se/log", &json!({ "type": kind }));
        entries
            .as_array()
            .unwrap_or_else(|| panic!("no log: {entries}"))
            .clone()
    }

    fn devtools(&self, command: &str, params: &Value) -> Value {
        self.post(
            "/goog/cdp/execute",
            &json!({ "cmd": command, "params": params }),
        )
    }

    fn post(&self, path: &str, body: &Value) -> Value {
        let address = format!("{}{path}", self.session);
        let answer = minreq::post(&address)
            .with_body(body.to_string())
            .with_timeout(300)
            .send();
        let answer = answer.unwrap_or_else(|error| panic!("{path}: {error}"));
        let text = answer.as_str().expect("ChromeDriver answers in UTF-8");
        let mut answer: Value =
            serde_json::from_str(text).unwrap_or_else(|error| panic!("{path}: {error}: {text}"));
        answer["value"].take()
    }
}

impl Drop for Browser {
    fn drop(&mut self) {
        let _ = minreq::delete(&self.session).with_timeout(10).send();
        let _ = self.driver.kill();
        let _ = self.driver.wait();
    }
}

#[expect(clippy::disallowed_methods, reason = "programs are found in PATH")]
fn in_path(name: &str) -> Option<PathBuf> {
    let path = std::env::var_os("PATH")?;
    std::env::split_paths(&path)
        .map(|folder| folder.join(name))
        .find(|file| file.is_file())
}

/// The driver and the port that it prints; `None` if it ends before.
fn start_driver(program: &Path) -> Option<(Child, u16)> {
    let mut command = Command::new(program);
    command
        .args(["--port=0", "--log-level=SEVERE"])
        .stdin(Stdio::null())
        .stdout(Stdio::piped())
        .stderr(Stdio::null());

    let mut driver = command.spawn().expect("ChromeDriver can be started");
    let said = BufReader::new(driver.stdout.take().expect("it is piped"));
    let mut lines = said.lines().map_while(Result::ok);
    let port = lines.find_map(|line| {
        line.split_once("successfully on port ")?
            .1
            .trim_end_matches('.')
            .parse()
            .ok()
    });

    if port.is_none() {
        let _ = driver.wait();
    }
    Some((driver, port?))
}
