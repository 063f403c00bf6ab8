//! The mix of operation types.

use rand::RngExt;
use schemars::JsonSchema;
use serde::Deserialize;

use crate::base::Rng;

crate::named! {
    /// The type of an operation.
    #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Hash)]
    pub enum OpKind {
        /// Reads a value.
        Read = "read",
        /// Writes a value.
        Write = "write",
        /// Reads a value, changes it and writes it back immediately.
        Update = "update",
        /// Deletes a value.
        Delete = "delete",
        /// Lists the keys with a common prefix.
        List = "list",
    }
}

/// Relative weights of the operation types; they need not sum to 1.
#[derive(Clone, Copy, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, default)]
pub struct MixSpec {
    /// Weight of reads; default 0.
    pub read: f64,
    /// Weight of writes; default 0.
    pub write: f64,
    /// Weight of updates (read, change, write back); default 0.
    pub update: f64,
    /// Weight of deletes; default 0.
    pub delete: f64,
    /// Weight of lists, which return the names of all keys with a common prefix; default 0.
    pub list: f64,
    /// Mix of a YCSB workload, A to D or F, instead of weights.
    pub ycsb: Option<Ycsb>,
}

/// A workload of the Yahoo! Cloud Serving Benchmark (Cooper, Silberstein, Tam, Ramakrishnan, Sears:
/// Benchmarking cloud serving systems with YCSB, SoCC 2010, table 2). E is not supported, because
/// it needs scans.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Deserialize, JsonSchema)]
pub enum Ycsb {
    /// Update heavy: 50 % reads, 50 % writes.
    A,
    /// Read mostly: 95 % reads, 5 % writes.
    B,
    /// Reads only.
    C,
    /// Read latest: 95 % reads, 5 % inserts. Requires `popularity.latest`.
    D,
    /// Short ranges: 95 % scans, 5 % inserts. Not supported.
    E,
    /// Read-modify-write: 50 % reads, 50 % updates.
    F,
}

impl Ycsb {
    /// The weights of the workload. An update in YCSB replaces a field without reading it: a write
    /// here. Its read-modify-write is an update here, and its insert a write.
    ///
    /// # Errors
    /// Workload E is not supported.
    fn weights(self) -> Result<MixSpec, String> {
        let mix = |read, write, update| MixSpec {
            read,
            write,
            update,
            ..MixSpec::default()
        };
        match self {
            Ycsb::A => Ok(mix(0.5, 0.5, 0.0)),
            Ycsb::B => Ok(mix(0.95, 0.05, 0.0)),
            Ycsb::C => Ok(mix(1.0, 0.0, 0.0)),
            Ycsb::D => Ok(mix(0.95, 0.05, 0.0)),
            Ycsb::E => Err(
                "YCSB workload E is not supported: it scans up to a hundred keys at once, \
                            and the model has no scans\n\
                            help: use B or D, or set the weights of the mix"
                    .to_owned(),
            ),
            Ycsb::F => Ok(mix(0.5, 0.0, 0.5)),
        }
    }
}

/// A checked mix, as cumulative shares.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(try_from = "MixSpec")]
#[schemars(with = "MixSpec")]
pub struct Mix {
    cumulative: [f64; 5],
    reads_latest: bool,
}

impl TryFrom<MixSpec> for Mix {
    type Error = String;

    fn try_from(spec: MixSpec) -> Result<Mix, String> {
        let MixSpec {
            read,
            write,
            update,
            delete,
            list,
            ycsb,
        } = spec;
        let weights = [read, write, update, delete, list];
        if let Some(workload) = ycsb {
            if weights.iter().any(|weight| *weight != 0.0) {
                return Err(
                    "`ycsb` already defines all weights\nhelp: remove `ycsb` or the other weights"
                        .to_owned(),
                );
            }
            return Ok(Mix {
                reads_latest: workload == Ycsb::D,
                ..Mix::try_from(workload.weights()?)?
            });
        }
        for (kind, weight) in OpKind::ALL.iter().zip(weights) {
            if !weight.is_finite() || weight < 0.0 {
                let name = kind.name();
                return Err(format!(
                    "`{name}` is {weight}; weights must be finite and not negative"
                ));
            }
        }
        let total: f64 = weights.iter().sum();
        if total <= 0.0 {
            return Err(
                "the mix is empty\nhelp: write for example { read = 0.99, write = 0.01 }"
                    .to_owned(),
            );
        }
        let mut sum = 0.0;
        let cumulative = weights.map(|weight| {
            sum += weight;
            sum / total
        });
        Ok(Mix {
            cumulative,
            reads_latest: false,
        })
    }
}

impl Default for Mix {
    /// Reads only.
    fn default() -> Mix {
        Mix {
            cumulative: [1.0; 5],
            reads_latest: false,
        }
    }
}

impl Mix {
    /// Draws the type of one operation.
    #[inline]
    pub fn sample(&self, rng: &mut Rng) -> OpKind {
        let point: f64 = rng.random();
        let kind = self.cumulative.iter().position(|&c| point < c);
        OpKind::ALL[kind.unwrap_or_else(|| self.last())]
    }

    /// The share of one type, 0 to 1.
    pub fn share(&self, kind: OpKind) -> f64 {
        let at = kind as usize;
        self.cumulative[at]
            - if at == 0 {
                0.0
            } else {
                self.cumulative[at - 1]
            }
    }

    /// The share of writes, updates and deletes together, 0 to 1.
    pub fn share_of_writes(&self) -> f64 {
        1.0 - self.share(OpKind::Read) - self.share(OpKind::List)
    }

    /// The mix that corresponds to these numbers of reads, writes, updates and deletes; only reads
    /// if all are 0.
    pub fn of_counts(counts: [u64; 4]) -> Mix {
        let [read, write, update, delete] = counts.map(|count| count as f64);
        Mix::try_from(MixSpec {
            read,
            write,
            update,
            delete,
            ..MixSpec::default()
        })
        .unwrap_or_default()
    }

    /// Whether the mix expects reads of the newest keys, as YCSB workload D does.
    pub fn reads_latest(&self) -> bool {
        self.reads_latest
    }

    /// The last type with a positive weight. Rounding may leave the last cumulative share just
    /// below 1.
    fn last(&self) -> usize {
        self.cumulative
            .iter()
            .position(|&c| c >= self.cumulative[4])
            .expect("the last share satisfies this")
    }
}
