//! Tests error reporting for files that a scenario references, and name escaping in result files.

use indoc::indoc;
use snapbox::str;

use edgelag_test_support::repository::has_extension;
use edgelag_test_support::snapshot::{Transcript, stored};

use super::{check_invalid, edit_small};
use crate::edgelag::TestDir;

#[test]
fn rejects_cyclic_or_invalid_extends() {
    let dir = TestDir::empty()
        .file("a.toml", "extends = \"b.toml\"\nseed = 1\n")
        .file("b.toml", "extends = \"a.toml\"\nseed = 2\n")
        .file("self.toml", "extends = \"./self.toml\"\nseed = 2\n")
        .file("lost.toml", "extends = \"c.toml\"\nseed = 2\n")
        .file("list.toml", "extends = [\"c.toml\"]\nseed = 2\n")
        .file("preset.toml", "extends = \"preset:workers-kv\"\nseed = 2\n");

    let mut messages = Transcript::default();
    for name in ["a", "self", "lost", "list", "preset"] {
        dir.edgelag(&format!("check {name}.toml"))
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, name);
    }
    messages.assert_eq(stored(
        "diagnostics/files/files_that_extend_one_another_in_a_cycle",
    ));
}

/// An untrusted scenario can point `extends` at any of the user's files. To avoid leaking secrets,
/// errors in those files show a position but no source snippet.
#[test]
fn extended_files_are_not_quoted() {
    let mut messages = Transcript::default();
    for text in [
        "\ntoken = \"secret\"\n",
        "seed = 1\npassword = secret\n",
        "[network]\nsecret = 1\n",
    ] {
        let dir = TestDir::empty()
            .file("login.toml", text)
            .file("s.toml", "extends = \"login.toml\"\nseed = 2\n");
        let stderr = dir
            .edgelag("check s.toml")
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, text)
            .stderr();

        for quoted in ["= \"secret", "= secret", "secret = "] {
            assert!(!stderr.contains(quoted), "{stderr}");
        }

        // The error does quote the file when the user passes it on the command line.
        let stderr = dir.edgelag("check login.toml").run().exits(2).stderr();
        assert!(stderr.contains("secret"), "{stderr}");
    }

    messages.assert_eq(stored("diagnostics/files/extended_files_are_not_quoted"));
}

/// Malformed RTT matrices, such as bad spreadsheet exports, must be rejected.
#[test]
fn rejects_malformed_rtt_matrix() {
    let valid_matrix = indoc! {"
        from,to,rtt_ms
        FRA,SIN,160
        FRA,IAD,90
        IAD,SIN,220
    "};
    let text = edit_small(&[(r#"rtt.constant = "80ms""#, r#"rtt.matrix = "m.csv""#)]);
    let dir_with_matrix =
        |matrix: &[u8]| TestDir::empty().file("s.toml", &text).file("m.csv", matrix);
    dir_with_matrix(valid_matrix.as_bytes())
        .edgelag("check s.toml")
        .run()
        .exits(0)
        .no_stderr();

    let mut messages = Transcript::default();
    for matrix in [
        &b"from,to,rtt_ms\n"[..],
        b"",
        b"from,to,distance\nFRA,SIN,160\n",
        b"from,to,rtt_ms\nFRA,SIN,160\n",
        b"from,to,rtt_ms\nFRA,SIN,160km\n",
        b"from,to,rtt_ms\nFRA,SIN,-1\n",
        b"from,to,rtt_ms\nFRA,SIN,nan\n",
        b"from,to,rtt_ms\nFRA,SIN,\"0,5\"\n",
        b"from,to,rtt_ms\nFRA,SIN,1\nFRA,SIN,2\n",
        b"from,to,rtt_ms\nFRA,SIN,1,9\n",
        b"from,to,rtt_ms\nFRA,S\xffN,1\n",
        b"from,to,rtt_ms\nFRA,SIN,\x1b]0;pwn\x07\n",
    ] {
        let dir = dir_with_matrix(matrix);
        let output = dir.edgelag("check s.toml").run().exits(2);
        messages.add(matrix.escape_ascii(), output.stderr());

        let colored = dir.edgelag("check s.toml --color always").run().exits(2);
        assert!(!colored.stderr().contains('\u{7}'), "{colored:?}");
    }

    messages.assert_eq(stored("diagnostics/files/mistakes_in_a_matrix"));
}

#[test]
fn rtt_matrix_must_be_regular_file() {
    let text = edit_small(&[(r#"rtt.constant = "80ms""#, r#"rtt.matrix = "m.csv""#)]);
    let missing = TestDir::empty().file("s.toml", text);
    missing
        .edgelag("check s.toml")
        .run()
        .exits(2)
        .stderr_eq(str![[r#"
error: cannot read `m.csv`: No such file or directory (os error 2)
 --> s.toml:8:1
  |
8 | rtt.matrix = "m.csv"
  | ^^^

"#]]);

    let endless = edit_small(&[(r#"rtt.constant = "80ms""#, r#"rtt.matrix = "/dev/zero""#)]);
    check_invalid(endless).stderr_eq(str![[r#"
error: cannot read `/dev/zero`: it is not a regular file
 --> s.toml:8:1
  |
8 | rtt.matrix = "/dev/zero"
  | ^^^

"#]]);
}

/// Guards against CSV formula injection and SVG script injection through user-supplied names.
#[test]
fn names_are_escaped_for_each_file_format() {
    let names = [
        "=HYPERLINK(1)",
        "+1",
        "-1",
        "@SUM",
        "<script>alert(1)<",
        "a,b\\\"c",
        "$(id)",
    ];

    let custom_locations: String = names
        .iter()
        .map(|name| format!("\"{name}\" = {{}}\n"))
        .collect();
    let list = names.map(|name| format!("\"{name}\"")).join(", ");
    let text = edit_small(&[
        (r#"edges = ["FRA", "SIN"]"#, &format!("edges = [{list}]")),
        (
            "[network]",
            &format!("[locations.own]\n{custom_locations}[network]"),
        ),
        ("namespace.kv", r#"namespace."=kv & <b>""#),
        (r#"namespace = "kv""#, r#"namespace = "=kv & <b>""#),
    ]);

    // Add a second namespace, because charts omit the name when there is only one.
    let text = text
        + indoc! {"

            [namespace.other]
            keys.count = 1
            replicas = ['IAD']
            replication.single = {}
            [client.others]
            at = '$(id)'
            namespace = 'other'
            arrivals.poisson = '20/s'
        "};

    let dir = TestDir::empty().file(
        "@x.toml",
        format!("title = \"<script>alert(2)</script>\"\n{text}"),
    );
    dir.edgelag("run @x.toml -o out").run().exits(0).no_stderr();

    for (name, bytes) in dir.results("out") {
        let text = String::from_utf8(bytes).unwrap();
        if has_extension(&name, "csv") {
            for row in csv::Reader::from_reader(text.as_bytes()).records() {
                for cell in &row.unwrap() {
                    let is_formula =
                        cell.starts_with(['=', '+', '-', '@']) && cell.parse::<f64>().is_err();
                    assert!(!is_formula, "{name}: {cell}");
                }
            }
        }
        if has_extension(&name, "svg") {
            assert!(!text.contains("<script"), "{name}");
            assert!(!text.contains("<b>"), "{name}");
        }
    }

    assert!(
        dir.text("out/summary.csv").contains(r#","a,b""c","#),
        "RFC 4180"
    );
    assert!(
        dir.text("out/latency.svg").contains("=kv &amp; &lt;b&gt;"),
        "shown as written"
    );
}
