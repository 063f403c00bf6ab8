//! Errors in files that a scenario names, and escaping of names in result files.

use indoc::indoc;
use snapbox::str;

use edgelag_test_support::repository::has_extension;
use edgelag_test_support::snapshot::{Transcript, stored};

use super::{refused, small};
use crate::edgelag::Folder;

#[test]
fn files_that_extend_one_another_in_a_cycle() {
    let folder = Folder::empty()
        .file("a.toml", "extends = \"b.toml\"\nseed = 1\n")
        .file("b.toml", "extends = \"a.toml\"\nseed = 2\n")
        .file("self.toml", "extends = \"./self.toml\"\nseed = 2\n")
        .file("lost.toml", "extends = \"c.toml\"\nseed = 2\n")
        .file("list.toml", "extends = [\"c.toml\"]\nseed = 2\n")
        .file("preset.toml", "extends = \"preset:workers-kv\"\nseed = 2\n");

    let mut messages = Transcript::default();
    for name in ["a", "self", "lost", "list", "preset"] {
        folder
            .edgelag(&format!("check {name}.toml"))
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, name);
    }
    messages.assert_eq(stored(
        "diagnostics/files/files_that_extend_one_another_in_a_cycle",
    ));
}

/// A scenario from somebody else can name any file of the user, so messages give only the position
/// in it.
#[test]
fn extended_files_are_not_quoted() {
    let mut messages = Transcript::default();
    for text in [
        "\ntoken = \"secret\"\n",
        "seed = 1\npassword = secret\n",
        "[network]\nsecret = 1\n",
    ] {
        let folder = Folder::empty()
            .file("login.toml", text)
            .file("s.toml", "extends = \"login.toml\"\nseed = 2\n");
        let said = folder
            .edgelag("check s.toml")
            .run()
            .exits(2)
            .add_stderr_to(&mut messages, text)
            .stderr();

        for quoted in ["= \"secret", "= secret", "secret = "] {
            assert!(!said.contains(quoted), "{said}");
        }

        // The same file is quoted if the user names it.
        let said = folder.edgelag("check login.toml").run().exits(2).stderr();
        assert!(said.contains("secret"), "{said}");
    }

    messages.assert_eq(stored("diagnostics/files/extended_files_are_not_quoted"));
}

/// Tables of round trips exported from a spreadsheet.
#[test]
fn mistakes_in_a_matrix() {
    let full = indoc! {"
        from,to,rtt_ms
        FRA,SIN,160
        FRA,IAD,90
        IAD,SIN,220
    "};
    let text = small(&[(r#"rtt.constant = "80ms""#, r#"rtt.matrix = "m.csv""#)]);
    let folder = |matrix: &[u8]| Folder::empty().file("s.toml", &text).file("m.csv", matrix);
    folder(full.as_bytes())
        .edgelag("check s.toml")
        .run()
        .exits(0)
        .says_nothing();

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
        let folder = folder(matrix);
        let ran = folder.edgelag("check s.toml").run().exits(2);
        messages.add(matrix.escape_ascii(), ran.stderr());

        let colored = folder.edgelag("check s.toml --color always").run().exits(2);
        assert!(!colored.stderr().contains('\u{7}'), "{colored:?}");
    }

    messages.assert_eq(stored("diagnostics/files/mistakes_in_a_matrix"));
}

#[test]
fn a_matrix_must_be_a_regular_file() {
    let text = small(&[(r#"rtt.constant = "80ms""#, r#"rtt.matrix = "m.csv""#)]);
    let missing = Folder::empty().file("s.toml", text);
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

    let endless = small(&[(r#"rtt.constant = "80ms""#, r#"rtt.matrix = "/dev/zero""#)]);
    refused(endless).stderr_eq(str![[r#"
error: cannot read `/dev/zero`: it is not a regular file
 --> s.toml:8:1
  |
8 | rtt.matrix = "/dev/zero"
  | ^^^

"#]]);
}

/// Names that a spreadsheet or a browser could execute are escaped.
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

    let own: String = names
        .iter()
        .map(|name| format!("\"{name}\" = {{}}\n"))
        .collect();
    let list = names.map(|name| format!("\"{name}\"")).join(", ");
    let text = small(&[
        (r#"edges = ["FRA", "SIN"]"#, &format!("edges = [{list}]")),
        ("[network]", &format!("[locations.own]\n{own}[network]")),
        ("namespace.kv", r#"namespace."=kv & <b>""#),
        (r#"namespace = "kv""#, r#"namespace = "=kv & <b>""#),
    ]);

    // Charts name a namespace only if there is another one.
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

    let folder = Folder::empty().file(
        "@x.toml",
        format!("title = \"<script>alert(2)</script>\"\n{text}"),
    );
    folder
        .edgelag("run @x.toml -o out")
        .run()
        .exits(0)
        .says_nothing();

    for (name, bytes) in folder.results("out") {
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
        folder.text("out/summary.csv").contains(r#","a,b""c","#),
        "RFC 4180"
    );
    assert!(
        folder
            .text("out/latency.svg")
            .contains("=kv &amp; &lt;b&gt;"),
        "shown as written"
    );
}
