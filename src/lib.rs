//! edgelag simulates edge key-value stores: caches at edge locations, and replicas behind them. It
//! estimates how stale and how slow reads are, with confidence intervals.
//!
//! [`run`] takes the text of a scenario and returns [`Results`]. Query them by metric, or take the
//! tables and the page that the command `edgelag` writes.
//!
//! ```
//! use edgelag::{Metric, Op, Options};
//!
//! let scenario = r#"
//!     horizon = "60s"
//!
//!     [namespace.settings]
//!     keys.count = 10
//!     replicas = ["FRA"]
//!     replication.quorum = { r = 1, w = 1 }
//!     cache.edge.ttl = "5s"
//!
//!     [client.users]
//!     at = ["FRA", "SIN"]
//!     namespace = "settings"
//!     arrivals.poisson = "10/s"
//!     mix = { read = 0.9, write = 0.1 }
//! "#;
//! let results = edgelag::run(scenario, &Options::new().trials(5))?;
//! let stale = results.metric(Metric::StaleRate).at("SIN").op(Op::Read).estimate()?;
//! println!("stale reads in Singapore: {stale}"); // such as 26.9 ± 1.4 %
//! assert!(stale.value > 0.1);
//!
//! let table: &[u8] = results.file("summary.csv").unwrap();
//! # assert!(table.starts_with(b"scenario,case,namespace,location,op,metric"));
//! # Ok::<(), edgelag::Error>(())
//! ```
//!
//! The library reads no file, clock or environment variable. Scenarios that name files get them
//! from [`Options`]. The same scenario, edits and seed give the same bytes on one platform, on any
//! number of threads.
//!
//! # Features
//!
//! | Feature | Adds |
//! |---|---|
//! | `command` | the program `edgelag`; on by default |
//! | `png` | PNG charts among the files of the results; part of `command` |

#[doc(inline)]
pub use edgelag_api::{
    Change, CostPart, Diagnosis, Effect, Error, Estimate, GoalCheck, Metric, Mistake, NameKind, Op,
    Operation, Options, Query, Remedy, ReplicationPolicy, Results, ScenarioError, Stage, Stat,
    Status, Story, WhyError, WhyQuery, run, why,
};
