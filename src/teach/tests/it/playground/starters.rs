//! The scenarios with which the page opens. It says "Move the slider, and the answer changes."

use serde_json::{Value, json};

use super::{ask, items, library, text_of};

/// The first sentence of the answer, from few trials.
fn headline(text: &Value) -> String {
    let answer = ask(&json!({ "request": "run", "name": "mine", "text": text, "trials": 2 }));
    let verdict = text_of(&answer["report"]["verdict"]);
    assert!(!verdict.contains("Warning"), "{verdict}");
    assert_eq!(answer["report"]["notes"], json!([]), "{verdict}");

    let (headline, _) = verdict.split_once("</h1>").expect("it has a headline");
    headline.to_owned()
}

/// No position of the slider earns a warning, and neighbours never have the same headline.
#[test]
#[ignore = "slow"]
fn each_step_of_the_one_slider_changes_the_answer() {
    let library = library();
    let starters = items(&library["starters"]);
    assert!((4..=6).contains(&starters.len()));

    for starter in starters {
        let text = &starter["text"];
        let checked = ask(&json!({ "request": "check", "name": "mine", "text": text }));
        let controls = items(&checked["controls"]);
        let named = controls.iter().filter(|it| it["is_named"] == true);
        assert_eq!(named.count(), 1, "{}", starter["name"]);

        let path = &controls[0]["path"];
        let mut previous = String::new();
        for choice in items(&controls[0]["choices"]) {
            let value = &choice["value"];
            let changed =
                ask(&json!({ "request": "set", "text": text, "path": path, "value": value }));

            let headline = headline(&changed["text"]);
            assert_ne!(headline, previous, "{path} = {value}");
            previous = headline;
        }
    }
}
