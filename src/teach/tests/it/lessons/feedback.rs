//! Tests the feedback that students get on their predictions.

use serde_json::{Value, json};

use edgelag_teach::playground::{Lesson, Prediction, lessons};

use super::{lesson, send_request};

fn predict(lesson: &Lesson, prediction: f64) -> Value {
    send_request(&json!({ "request": "predict", "lesson": lesson.name, "prediction": prediction }))
}

/// Checks grading against hand-graded predictions. The correct answers are 63 ms (lesson 5), 76%
/// (lesson 6), 6.6% (lesson 4), 117 s (lesson 3), 80% (lesson 2), and 63% (lesson 8).
#[test]
fn grades_predictions_by_closeness() {
    let examples = [
        (5, 64.0, "Right"),
        (5, 70.0, "Close"),
        (5, 30.0, "Too low"),
        (5, 130.0, "Too high"),
        (6, 80.0, "Close"),
        (6, 66.0, "Too low"),
        (3, 120.0, "Right"),
        (3, 90.0, "Too low"),
        // A guess of 90% failures looks close to 80%, but it implies half the read-your-writes
        // success rate (10% vs. 20%).
        (2, 90.0, "Too high"),
        (2, 100.0, "Too high"),
        (8, 62.5, "Right"),
        (8, 70.0, "Close"),
        // The true rate is small, so missing it by a few percentage points is a large relative
        // error.
        (4, 0.0, "Too low"),
        (4, 9.0, "Too high"),
        (4, 7.5, "Close"),
    ];

    for (number, prediction, grade) in examples {
        let lesson = lesson(number);
        let prediction_text = lesson.result.unit.format(prediction);
        assert_eq!(
            predict(lesson, prediction)["heading"],
            format!("{grade}: you predicted {prediction_text}."),
            "lesson {number}"
        );
    }
}

/// Predicting the exact result must be graded as correct. Predicting either end of a common
/// mistake's range must return that mistake's explanation.
#[test]
#[ignore = "slow"]
fn numeric_predictions_get_matching_feedback() {
    for lesson in lessons() {
        let Prediction::Number { mistakes } = &lesson.prediction else {
            continue;
        };
        let right = predict(lesson, lesson.result.value);
        assert_eq!(right["grade"], "right", "{}", lesson.name);
        assert_eq!(right["remarks"], json!([]), "{}", lesson.name);

        for mistake in mistakes {
            for prediction in mistake.range {
                let feedback = predict(lesson, prediction);
                let context = format!("{}: {prediction}", lesson.name);
                assert_eq!(feedback["grade"], "wrong", "{context}");
                assert_eq!(feedback["remarks"][0], mistake.because, "{context}");
            }
        }
    }
}

#[test]
fn choice_feedback_names_single_correct_option() {
    for lesson in lessons() {
        let Prediction::Choice(options) = &lesson.prediction else {
            continue;
        };
        let correct_options: Vec<_> = options
            .iter()
            .filter(|option| option.wrong_because.is_none())
            .collect();
        assert_eq!(correct_options.len(), 1, "{}", lesson.name);

        for (position, option) in (0u8..).zip(options) {
            let feedback = predict(lesson, position.into());
            assert_eq!(feedback["grade"] == "right", option == correct_options[0]);
            assert!(
                feedback.to_string().contains(&correct_options[0].text),
                "{feedback}"
            );
        }
    }
}

#[test]
fn rejects_invalid_predictions() {
    for (number, prediction) in [(5, -1.0), (1, 101.0), (7, 3.0), (7, 0.5), (7, -1.0)] {
        let response = predict(lesson(number), prediction);
        assert!(response["failure"].is_string(), "{number}: {response}");
    }

    let unknown = send_request(&json!({ "request": "predict", "lesson": "99", "prediction": 1 }));
    assert_eq!(unknown["failure"], "there is no lesson `99`");
}
