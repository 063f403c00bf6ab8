//! Results before, during and after faults.

use crate::edgelag::{Folder, SMALL};

/// One of two locations is down for half of the time, and its clients are not answered. By hand:
/// half of the operations are answered during the fault, and all before and after it, except for
/// some that began just before it. The same share is on the page.
#[test]
fn figures_during_a_fault_do_not_depend_on_the_horizon() {
    let fault = "[fault.asia]\nwhat.site-down.at = \"SIN\"\nat = \"AT\"\nfor = \"10s\"\n";
    for (horizon, at) in [("30s", "10s"), ("60s", "20s")] {
        let text = SMALL.replace("\"22s\"", &format!("{horizon:?}")) + &fault.replace("AT", at);
        let folder = Folder::empty().file("s.toml", text);
        let text = folder.edgelag("run s.toml").run().exits(0).stdout();
        let answered = |phase: &str| -> f64 {
            let line = text
                .lines()
                .find(|line| line.starts_with(&format!("{phase} faults ")));
            let line = line.unwrap_or_else(|| panic!("{text}"));
            line.split_whitespace().nth(2).unwrap().parse().unwrap()
        };
        assert!(
            answered("before") > 99.5 && answered("after") > 99.5,
            "{text}"
        );
        assert!((answered("during") - 50.0).abs() < 5.0, "{text}");
        // Singapore is down for 10 s of the time after the warm-up of 2 s; Frankfurt loses no read.
        let failed = text
            .split_once("reads fail in Singapore (")
            .and_then(|(_, rest)| rest.split_once(" %)\n"));
        let failed: f64 = failed
            .unwrap_or_else(|| panic!("{text}"))
            .0
            .parse()
            .unwrap();
        let measured = horizon.trim_end_matches('s').parse::<f64>().unwrap() - 2.0;
        assert!((failed - 1000.0 / measured).abs() < 5.0, "{text}");
        let page = folder.text("results/s/report.html");
        let row = format!(
            ">during faults</th><td dir=\"auto\">{} %</td>",
            answered("during")
        );
        assert!(page.contains(&row));
    }
}

#[test]
fn runs_without_faults_have_no_phases() {
    let folder = Folder::with_small();
    let text = folder.edgelag("run small.toml").run().exits(0).stdout();
    assert!(
        !text.contains("during") && !folder.text("results/small/report.html").contains("during")
    );
}
