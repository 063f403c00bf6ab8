//! Checks the exact text of parse and deserialization errors.

use super::model::ToyScenario;
use crate::text::Document;

/// Loads `bytes` as a `ToyScenario` and returns the rendered error. Panics if the input is valid.
#[track_caller]
fn error_message(bytes: &[u8]) -> String {
    let document = match Document::from_bytes("s.toml", bytes) {
        Err(failure) => return failure.to_string(),
        Ok(document) => document,
    };
    match document.deserialize::<ToyScenario>() {
        Err(errors) => document.load_error(errors).to_string(),
        Ok(scenario) => panic!("nothing wrong in {scenario:?}"),
    }
}

#[track_caller]
fn assert_message(text: &str, expected: &str) {
    assert_eq!(
        error_message(text.as_bytes()),
        expected.trim_start_matches('\n')
    );
}

#[test]
fn unknown_key_without_close_match_lists_all_keys() {
    assert_message(
        "duration = \"60s\"\ncolour = 1\n",
        r"
error: unknown key `colour`
 --> s.toml:2:1
  |
2 | colour = 1
  | ^^^^^^ not a key of the scenario
  |
  = help: available keys: seed, duration, locations, namespace, client
",
    );
}

#[test]
fn out_of_range_integer_reports_range() {
    assert_message(
        "duration = \"60s\"\nnamespace.a.replication.primary-backup.backups = 256\n",
        "
error: expected an integer from 0 to 255, found 256
 --> s.toml:2:50
  |
2 | namespace.a.replication.primary-backup.backups = 256
  |                                                  ^^^ the value of \
`namespace.a.replication.primary-backup.backups`
",
    );
}

#[test]
fn missing_key_points_at_table() {
    assert_message(
        r#"duration = "60s"
[[client]]
at = "FRA"
reads = true
[[client]] # second
at = "FRA"
"#,
        r"
error: missing key `reads`
 --> s.toml:5:1
  |
5 | [[client]] # second
  | ^^^^^^^^^^ `reads` is required in `client.2`
",
    );
}

#[test]
fn syntax_errors_name_expected_token() {
    assert_message(
        "[location.\"fra",
        r#"
error: syntax error on line 1: unclosed string
 --> s.toml:1:15
  |
1 | [location."fra
  |               ^ expected `"`
"#,
    );
    assert_message(
        "duration = 60s\nseed = \n",
        r#"
error: syntax error on line 1: the value `60s` needs quotes
 --> s.toml:1:12
  |
1 | duration = 60s
  |            ^^^ expected a number, `true`, `false` or a quoted string
  |
  = help: use "60s"

error: syntax error on line 2: missing value
 --> s.toml:2:8
  |
2 | seed = 
  |        ^ expected a number, `true`, `false` or a quoted string
"#,
    );
    assert_message(
        "a = 1\na.b = 2\n",
        r"
error: syntax error on line 2: `a` is already set to a value of type integer
 --> s.toml:2:1
  |
2 | a.b = 2
  | ^ a value of this type cannot contain keys
",
    );
}

#[test]
fn byte_order_marks_and_crlf_do_not_change_messages() {
    let plain = "duration = \"60\"\r\n";
    let with_bom = format!("\u{feff}{plain}");
    assert_eq!(
        error_message(with_bom.as_bytes()),
        error_message(plain.as_bytes())
    );
    let unix = plain.replace('\r', "");
    assert_eq!(
        error_message(unix.as_bytes()),
        error_message(plain.as_bytes())
    );
}

#[test]
fn invalid_utf8_and_control_characters_are_errors() {
    let expected = r"error: byte 0xFF at offset 7 is not valid UTF-8
 --> s.toml:1:7
  |
1 | é = 'a�b'
  |       ^ invalid UTF-8
  |
  = help: save the file as UTF-8
";
    assert_eq!(error_message(b"\xC3\xA9 = 'a\xFFb'"), expected);
    assert_message(
        "name = 'a\0b'\n",
        r"
error: control character U+0000 in the text
 --> s.toml:1:10
  |
1 | name = 'a\u{0}b'
  |          ^^^^^ remove it
",
    );
    assert_message(
        "name = \"a\\u001b]0;\"\n",
        r#"
error: control character U+001B in the text
 --> s.toml:1:8
  |
1 | name = "a\u001b]0;"
  |        ^^^^^^^^^^^^ remove it
"#,
    );
}

#[test]
fn color_is_opt_in() {
    let failure = Document::parse("s.toml", "a = \n").unwrap_err();
    assert!(!failure.to_string().contains('\u{1b}'));
    assert!(failure.render_for_terminal(None).contains('\u{1b}'));
}
