//! Implements chain replication (van Renesse and Schneider, OSDI 2004) as a custom policy and
//! compares it to a majority quorum.
//!
//! Run with `cargo run --example custom_policy`.

use edgelag::{Error, Metric, Op, Operation, Options, ReadQuorum, ReplicationPolicy, Stat};

/// Chain replication. Writes visit every replica in the order the scenario lists them, and the last
/// replica (the tail) serves all reads.
#[derive(Debug)]
pub struct Chain;

fn tail(operation: &Operation) -> u16 {
    operation.nearest.len() as u16 - 1
}

impl ReplicationPolicy for Chain {
    fn read(&self, read: &Operation) -> ReadQuorum {
        ReadQuorum::one(tail(read))
    }

    fn sender(&self, _: &Operation, replica: u16) -> Option<u16> {
        replica.checked_sub(1)
    }

    fn commits(&self, write: &Operation, acknowledged: &[u16]) -> bool {
        acknowledged.contains(&tail(write))
    }
}

const SCENARIO: &str = r#"
duration = "120s"

[namespace.kv]
keys.count = 100
replicas = ["SFO", "IAD", "FRA"]

[client.users]
at = ["CDG", "JFK"]
namespace = "kv"
arrivals.poisson = "100/s"
mix = { read = 0.9, write = 0.1 }

[variant.quorum]
"namespace.kv.replication.quorum" = { r = 2, w = 2 }

[variant.chain]
"namespace.kv.replication.custom" = "chain"
"#;

fn main() -> Result<(), Error> {
    let results = edgelag::run(SCENARIO, &Options::new().policy("chain", Chain))?;
    for case in results.cases() {
        let mean = |op| {
            results
                .metric(Metric::Latency)
                .in_case(case)
                .op(op)
                .stat(Stat::Mean)
                .estimate()
        };
        println!(
            "{case}: reads take {}, writes {}",
            mean(Op::Read)?,
            mean(Op::Write)?
        );
    }
    Ok(())
}
