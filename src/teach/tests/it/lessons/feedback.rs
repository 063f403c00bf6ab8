//! The feedback on a prediction.

use serde_json::{Value, json};

use edgelag_teach::playground::{Lesson, Prediction, lessons};

use super::{ask, lesson};

fn predict(lesson: &Lesson, prediction: f64) -> Value {
    ask(&json!({ "request": "predict", "lesson": lesson.name, "prediction": prediction }))
}

/// By hand. The answers are 63 ms, 76%, 117 s, 80%, 63% and 6.6%.
#[test]
fn close_means_close() {
    let examples = [
        (1, 64.0, "Right"),
        (1, 70.0, "Close"),
        (1, 30.0, "Too low"),
        (1, 130.0, "Too high"),
        (2, 80.0, "Close"),
        (2, 66.0, "Too low"),
        (7, 120.0, "Right"),
        (7, 90.0, "Too low"),
        // A tenth more misses, but half as many changes that she sees.
        (8, 90.0, "Too high"),
        (8, 100.0, "Too high"),
        (9, 62.5, "Right"),
        (9, 70.0, "Close"),
        // For a small rate, a few points are a large error.
        (6, 0.0, "Too low"),
        (6, 9.0, "Too high"),
        (6, 7.5, "Close"),
    ];

    for (number, prediction, verdict) in examples {
        let lesson = lesson(number);
        let said = lesson.result.unit.write(prediction);
        assert_eq!(
            predict(lesson, prediction)["heading"],
            format!("{verdict}: you predicted {said}."),
            "lesson {number}"
        );
    }
}

/// The result is right, and each common mistake gets its own explanation, in all its range.
#[test]
#[ignore = "slow"]
fn each_number_gets_the_feedback_that_was_written_for_it() {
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
fn one_option_is_right_and_the_others_lead_to_it() {
    for lesson in lessons() {
        let Prediction::Choice(options) = &lesson.prediction else {
            continue;
        };
        let right: Vec<_> = options
            .iter()
            .filter(|it| it.wrong_because.is_none())
            .collect();
        assert_eq!(right.len(), 1, "{}", lesson.name);

        for (position, option) in (0u8..).zip(options) {
            let feedback = predict(lesson, position.into());
            assert_eq!(feedback["grade"] == "right", option == right[0]);
            assert!(feedback.to_string().contains(&right[0].text), "{feedback}");
        }
    }
}

#[test]
fn impossible_predictions_are_refused() {
    for (number, prediction) in [(1, -1.0), (5, 101.0), (4, 3.0), (4, 0.5), (4, -1.0)] {
        let answer = predict(lesson(number), prediction);
        assert!(answer["failure"].is_string(), "{number}: {answer}");
    }

    let unknown = ask(&json!({ "request": "predict", "lesson": "99", "prediction": 1 }));
    assert_eq!(unknown["failure"], "there is no lesson `99`");
}
