//! edgelag simulates edge key-value stores, from the caches at edge locations to the replicas
//! behind them. It estimates latency and stale reads with confidence intervals.
//!
//! Start with [`run`], which takes a TOML scenario and a set of `Options` and returns [`Results`].
//! From there, build a `Query` to get an `Estimate` for any metric, or export the same tables and
//! HTML report as the `edgelag` CLI. The examples below use this `scenario`:
//!
//! ```toml
#![doc = include_str!("../examples/settings.toml")]
//! ```
//!
//! # Run a scenario and read a metric
//!
//! Each [`Estimate`] holds a point estimate and a 95% confidence interval. Running more trials narrows the interval.
//!
//! ```
//! use edgelag::{Metric, Op, Options};
//! # let scenario = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/settings.toml"));
//!
//! let results = edgelag::run(scenario, &Options::new().trials(5))?;
//! let stale = results.metric(Metric::StaleRate).at("SIN").op(Op::Read).estimate()?;
//! println!("stale reads in Singapore: {stale}");
//!
//! let (low, high) = stale.interval().expect("five trials give an interval");
//! assert!(0.1 < low && low < stale.value && stale.value < high);
//! # Ok::<(), edgelag::Error>(())
//! ```
//!
//! # Override or sweep a setting
//!
//! [`Options::set`] overrides a scenario key. [`Options::vary`] sweeps a key, creating one *case* per value.
//!
//! ```
//! use edgelag::{Metric, Op, Options};
//! # let scenario = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/settings.toml"));
//!
//! let options = Options::new().set("keys.count=20").vary("ttl=1s,5s,30s");
//! let results = edgelag::run(scenario, &options)?;
//!
//! let stale = results.metric(Metric::StaleRate).op(Op::Read).estimates();
//! for estimate in &stale {
//!     println!("{}: {estimate} of reads are stale", estimate.case);
//! }
//! assert_eq!(stale[0].case, "ttl=1s");
//! assert!(stale[0].value < stale[2].value);
//! # Ok::<(), edgelag::Error>(())
//! ```
//!
//! # Compare systems
//!
//! [`Options::on`] runs the scenario's workload on other stores. Run `edgelag list presets` to see which are available.
//!
//! ```
//! use edgelag::{Metric, Op, Options};
//!
//! let scenario = r#"
//!     duration = "5min"
//!     namespace.settings.keys = 10
//!     client.users = { at = ["Frankfurt", "Singapore"], reads = "20/s", writes = "2/s" }
//! "#;
//! let results = edgelag::run(scenario, &Options::new().on(["workers-kv", "postgres-async"]))?;
//!
//! let stale = results.metric(Metric::StaleRate).op(Op::Read);
//! let with_caches = stale.clone().in_case("workers-kv").estimate()?;
//! let with_replicas = stale.in_case("postgres-async").estimate()?;
//! assert!(with_replicas.value < with_caches.value);
//! # Ok::<(), edgelag::Error>(())
//! ```
//!
//! # Check a threshold
//!
//! [`Results::thresholds`] yields one check per threshold and case. [`Results::status`] returns the overall verdict.
//!
//! ```
//! use edgelag::{Options, Status};
//! # let scenario = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/settings.toml"));
//!
//! let options = Options::new().vary("ttl=5s,30s").require("staleness.max < 10s");
//! let results = edgelag::run(scenario, &options)?;
//!
//! let statuses: Vec<Status> = results.thresholds().map(|check| check.status).collect();
//! assert_eq!(statuses, [Status::Pass, Status::Fail]);
//! assert_eq!(results.status(), Some(Status::Fail));
//! # Ok::<(), edgelag::Error>(())
//! ```
//!
//! # Explain a stale read
//!
//! [`why()`] traces a stale read to its cause and tests fixes.
//!
//! ```
//! use edgelag::{Options, WhyQuery};
//! # let scenario = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/settings.toml"));
//!
//! let query = WhyQuery {
//!     location: Some("SIN".to_owned()),
//!     ..WhyQuery::default()
//! };
//! let diagnosis = edgelag::why(scenario, &query, &Options::new().trials(8))?;
//! println!("{diagnosis}");
//!
//! let best = diagnosis.best().expect("a fix helps");
//! assert_eq!(best.name, "purge on each write");
//! # Ok::<(), edgelag::Error>(())
//! ```
//!
//! # Write the report
//!
//! [`Results::files`] returns every file the CLI writes: the report, its charts, and the tables.
//!
//! ```
//! use edgelag::Options;
//! # let scenario = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/settings.toml"));
//! # let temporary = tempfile::tempdir()?;
//! # let folder = temporary.path();
//!
//! let results = edgelag::run(scenario, &Options::new().name("settings"))?;
//! for (name, content) in results.files() {
//!     std::fs::write(folder.join(name), content)?;
//! }
//! assert!(folder.join("report.html").exists());
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```
//!
//! # Add a custom replication policy
//!
//! A [`ReplicationPolicy`] decides which replicas a read queries and when a write commits. This one
//! writes to all replicas and reads the nearest, so without caches no read is stale.
//!
//! ```
//! use edgelag::{Metric, Op, Operation, Options, ReadQuorum, ReplicationPolicy};
//! # let scenario = include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/examples/settings.toml"));
//!
//! #[derive(Debug)]
//! struct WriteAll;
//!
//! impl ReplicationPolicy for WriteAll {
//!     fn read(&self, read: &Operation) -> ReadQuorum {
//!         ReadQuorum::one(read.nearest[0])
//!     }
//!
//!     fn commits(&self, write: &Operation, acknowledged: &[u16]) -> bool {
//!         acknowledged.len() == write.nearest.len()
//!     }
//! }
//!
//! let options = Options::new()
//!     .policy("write-all", WriteAll)
//!     .set("namespace.settings.replication.custom=write-all")
//!     .set("namespace.settings.cache=off");
//! let results = edgelag::run(scenario, &options)?;
//!
//! let stale = results.metric(Metric::StaleRate).op(Op::Read).estimate()?;
//! assert_eq!(stale.value, 0.0);
//! # Ok::<(), edgelag::Error>(())
//! ```
//!
//! # Files and reproducibility
//!
//! The library never reads the file system, the clock, or environment variables. If a scenario references files, supply them through [`Options`]. On a given platform, the same scenario, overrides, and seed produce byte-identical results, regardless of thread count.
//!
//! # Features
//!
//! | Feature | Adds |
//! |---|---|
//! | `cli` | the `edgelag` binary |
//! | `measure` | its commands `probe`, `calibrate` and `validate` |
//! | `serve` | its command `serve` |
//! | `teach` | its command `play` |
//! | `png` | PNG charts in the result files; part of `cli` |
//!
//! All features are enabled by default.

#[doc(inline)]
pub use edgelag_api::{
    CostPart, Diagnosis, Error, Estimate, Metric, NameKind, Op, Operation, Options, Query,
    ReadQuorum, RenderedNarrative, ReplicationPolicy, Results, ScenarioDiagnostic, ScenarioError,
    SolvedValue, Stage, Stat, Status, TestedFix, ThresholdCheck, WhyError, WhyQuery, run, why,
};
