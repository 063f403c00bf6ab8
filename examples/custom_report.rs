//! Compares two caching strategies and saves a custom Markdown report alongside the built-in HTML
//! one.
//!
//! Run with `cargo run --example custom_report`.

use std::error::Error;
use std::fmt::Write;
use std::fs;

use edgelag::{Metric, Op, Options};

const SCENARIO: &str = include_str!("../scenarios/quickstart.toml");

const VARIANTS: &str = r#"
[variant."TTL 10 s"]

[variant."TTL 60 s with purges"]
"namespace.preferences.cache.edge.ttl" = "60s"
"namespace.preferences.cache.edge.purge.by" = "key"
"#;

fn main() -> Result<(), Box<dyn Error>> {
    let results = edgelag::run(
        &format!("{SCENARIO}{VARIANTS}"),
        &Options::new().name("strategies"),
    )?;
    let mut report =
        "| Strategy | Stale reads | Cache hits | Read latency |\n|---|---|---|---|\n".to_owned();
    for case in results.cases() {
        write!(report, "| {case} ")?;
        for metric in [Metric::StaleRate, Metric::HitRatio, Metric::Latency] {
            let estimate = results
                .metric(metric)
                .in_case(case)
                .op(Op::Read)
                .estimate()?;
            write!(report, "| {estimate} ")?;
        }
        report += "|\n";
    }
    print!("{report}");
    let dir = std::env::temp_dir().join("edgelag-custom-report");
    fs::create_dir_all(&dir)?;
    fs::write(dir.join("report.md"), report)?;
    fs::write(
        dir.join("report.html"),
        results.file("report.html").ok_or("there is no page")?,
    )?;
    println!("Reports: {}", dir.display());
    Ok(())
}
