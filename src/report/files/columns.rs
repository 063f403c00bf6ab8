//! Schemas for the CSV files in a results directory. They supply both the header rows and the user
//! guide's column reference.

use edgelag_model::case::SweepAxis;

use crate::text::format::csv_text;

/// The schema of one CSV file.
#[derive(Clone, Copy, Debug)]
pub struct TableFile {
    /// The file name within the results directory, such as `summary.csv`.
    pub name: &'static str,
    /// Full sentences describing what each row contains and when the file is written.
    pub about: &'static str,
    groups: &'static [Columns],
}

/// A group of consecutive columns.
type Columns = &'static [Column];

impl TableFile {
    /// Returns the columns in file order.
    pub fn columns(&self) -> impl Iterator<Item = &'static Column> {
        self.groups.iter().copied().flatten()
    }
}

/// A CSV column and its documentation.
#[derive(Clone, Copy, Debug)]
pub struct Column {
    /// The name used in the header row.
    pub name: &'static str,
    /// The column's description for the guide, without a trailing period.
    pub description: &'static str,
}

const fn column(name: &'static str, description: &'static str) -> [Column; 1] {
    [Column { name, description }]
}

/// A placeholder that `header` expands into one column per swept key.
const AXES: Columns = &column(
    "KEY",
    "One column per swept key, with its value in this case. Numbers are in \
     seconds, bytes or 1/s",
);

const SCENARIO: Columns = &column("scenario", "Scenario name");
const CASE: Columns = &column(
    "case",
    "Sweep case or comparison variant; empty if there is only one",
);
const NAMESPACE: Columns = &column(
    "namespace",
    "Namespace; `*` for all namespaces; `client.NAME` for a client's flows",
);
const LOCATION: Columns = &column("location", "Location; `*` for all locations");
const PHASE: Columns = &column(
    "phase",
    "`before`, `during`, `recovery`, `after`, or `busiest_hour`; `during:NAME` or `recovery:NAME` \
     for one of several incidents; `*` for a value that has no phase",
);
const OP: Columns = &column(
    "op",
    "Operation: `read`, `write`, `update` or `delete`; for costs, the component; `*` for all",
);
const METRIC: Columns = &column("metric", "Metric name; see [Metrics](metrics.md)");
const STAT: Columns = &column(
    "stat",
    "Statistic: `rate`, `mean`, `p50`, `p99`, `max`, …; or a failure cause",
);
const VALUE: Columns = &column(
    "value",
    "Estimate over all trials; `1e999` (infinity) if it's unbounded",
);
const TRIAL: Columns = &column("trial", "Trial number, starting at 0");
const TRIAL_VALUE: Columns = &column("value", "Value in this trial");
const UNIT: Columns = &column(
    "unit",
    "Unit of the value: `1`, `s`, `1/s`, `B`, `B/s` or `USD`",
);
const CI_LO: Columns = &column(
    "ci_lo",
    "Lower bound of the 95% confidence interval; empty if there is none",
);
const CI_HI: Columns = &column(
    "ci_hi",
    "Upper bound of the 95% confidence interval; `1e999` (infinity) if it's unbounded, and empty \
     if there is no interval",
);
const TRIALS: Columns = &column("trials", "Number of trials behind the estimate");
const N: Columns = &column(
    "n",
    "Number of operations, writes or other items behind the estimate; in a sampled run, those that \
     the sample represents",
);
const ANY_OF: Columns = &column(
    "any_of",
    "Location that a fault's `any_of` chose in this case; empty without one",
);
const FAULT_KIND: Columns = &column("kind", "Fault kind, such as `site-down`");
const SCOPE: Columns = &[SCENARIO[0], CASE[0], NAMESPACE[0]];
const SCOPE_WITH_LOCATION: Columns = &[SCENARIO[0], CASE[0], NAMESPACE[0], LOCATION[0]];
const METRIC_WITH_VALUE: Columns = &[METRIC[0], STAT[0], VALUE[0], UNIT[0]];
const SAMPLE: Columns = &[CI_LO[0], CI_HI[0], TRIALS[0], N[0]];

/// Every table's schema, in the order the guide lists them.
pub static TABLES: &[TableFile] = &[
    TableFile {
        name: "summary.csv",
        about: "One row per estimate, for all metrics.",
        groups: &[
            SCOPE_WITH_LOCATION,
            OP,
            METRIC_WITH_VALUE,
            SAMPLE,
            PHASE,
            ANY_OF,
            AXES,
        ],
    },
    TableFile {
        name: "trials.csv",
        about: "One row per metric and trial. Only with `--each-trial`.",
        groups: &[
            SCOPE_WITH_LOCATION,
            OP,
            METRIC,
            STAT,
            TRIAL,
            TRIAL_VALUE,
            UNIT,
            N,
            PHASE,
        ],
    },
    TableFile {
        name: "latency.csv",
        about: "The cumulative distribution of latency.",
        groups: &[
            SCOPE_WITH_LOCATION,
            OP,
            &column("share", "Share of successful operations, 0 to 1"),
            &column("latency_s", "Latency in seconds at that percentile"),
            SAMPLE,
        ],
    },
    TableFile {
        name: "staleness.csv",
        about: "The cumulative distribution of staleness at read time.",
        groups: &[
            SCOPE_WITH_LOCATION,
            &column(
                "measure",
                "`stale_by_s` (seconds since the first missed write) or `behind` (versions behind)",
            ),
            &column("at_most", "Value of the measure"),
            &column(
                "share_of_reads",
                "Share of reads with at most that value, 0 to 1",
            ),
            SAMPLE,
        ],
    },
    TableFile {
        name: "visibility.csv",
        about: "Write visibility: the probability that a read is fresh, by the time since \
                the commit (t-visibility).",
        groups: &[
            SCOPE_WITH_LOCATION,
            &column(
                "source",
                "`locations` (the share of them that serve the write from then on, as in the \
                 chart), `reads`, `probe` or `threshold`",
            ),
            &column(
                "from",
                "Where the read begins: `own` (location of the write), `elsewhere` or `*`",
            ),
            &column("t_s", "Seconds since the commit"),
            &column(
                "p_fresh",
                "Probability that the read returns that version or a newer one",
            ),
            SAMPLE,
        ],
    },
    TableFile {
        name: "causes.csv",
        about: "Stale reads by cause.",
        groups: &[
            SCOPE_WITH_LOCATION,
            &column("cause", "Cause, such as `edge_cache` or `replica_behind`"),
            &column(
                "stale_reads",
                "Number of stale reads with this cause, across all trials",
            ),
            &column("share_of_stale", "Share of all stale reads, 0 to 1"),
            &column("share_of_reads", "Share of all reads, 0 to 1"),
            SAMPLE,
            PHASE,
        ],
    },
    TableFile {
        name: "timeline.csv",
        about: "Metrics over simulated time, in slices.",
        groups: &[
            SCOPE_WITH_LOCATION,
            &column(
                "from_s",
                "Start of the slice, in seconds since the start of the trial",
            ),
            &column("to_s", "End of the slice"),
            METRIC,
            VALUE,
            UNIT,
            SAMPLE,
        ],
    },
    TableFile {
        name: "faults.csv",
        about: "When faults begin and end.",
        groups: &[
            SCOPE,
            &column("trial", "Trial number, starting at 0; `*` for all trials"),
            &column("location", "Location"),
            FAULT_KIND,
            &column("from_s", "Start, in seconds since the start of the trial"),
            &column("to_s", "End"),
        ],
    },
    TableFile {
        name: "thresholds.csv",
        about: "One row per threshold and case, and one for the objective of each case. With \
                several namespaces or locations, the row has the worst value. Written for \
                scenarios with `require`, `minimize` or `maximize`.",
        groups: &[
            SCENARIO,
            CASE,
            &column("threshold", "The threshold or the objective as written"),
            &column(
                "kind",
                "`require`, `default` (a threshold that edgelag adds), `minimize` or `maximize`",
            ),
            &column("metric", "Metric name; see [Metrics](metrics.md)"),
            NAMESPACE,
            LOCATION,
            &column(
                "phase",
                "Period that the value covers, such as `during`; `*` for the whole run",
            ),
            VALUE,
            UNIT,
            CI_LO,
            CI_HI,
            &column("operator", "Comparison operator"),
            &column("limit", "Limit, in the same unit as the value"),
            &column(
                "status",
                "`pass`, `fail` or `inconclusive`; for an objective, the outcome of the whole case",
            ),
            &column(
                "reason",
                "Why the value alone doesn't set the status: `too_few_samples`, `not_guaranteed`, \
                 `no_price`, `not_simulated`, `untested`, `no_responses`, `overloaded`, or \
                 `not_allowed` if the case exceeds a system limit",
            ),
            TRIALS,
            ANY_OF,
        ],
    },
    TableFile {
        name: "comparison.csv",
        about: "Differences between each system or variant and the first, paired by trial.",
        groups: &[
            NAMESPACE,
            LOCATION,
            OP,
            METRIC,
            STAT,
            UNIT,
            &column("a", "First variant"),
            &column("b", "Other variant"),
            &column("value_a", "Estimate for `a`"),
            &column("value_b", "Estimate for `b`"),
            &column("difference", "`b` minus `a`, paired by trial"),
            CI_LO,
            CI_HI,
            &column(
                "verdict",
                "`b lower` or `b higher` if the difference is significant, else \
                 `no significant difference` or `identical`",
            ),
            PHASE,
        ],
    },
    TableFile {
        name: "why.csv",
        about: "Explanations of stale reads, one row per sentence. `edgelag why` writes it, \
                with the fixes.",
        groups: &[
            CASE,
            NAMESPACE,
            &column(
                "pick",
                "Why this read was selected: `worst`, `typical`, `chosen`, `nearest` or its cause. \
                 For a flow, its cause",
            ),
            &column(
                "number",
                "Read or flow number, starting at 1; its chart is `why-NUMBER.svg`",
            ),
            &column(
                "kind",
                "`heading` or `sentence` for a single read or flow; otherwise `summary` or `fix`",
            ),
            &column("sentence", "The sentence, or the name of the fix"),
            &column(
                "outcome",
                "Whether the fix passes the thresholds, as in `thresholds.csv`; empty if none",
            ),
            &column(
                "settings",
                "The fix, as command-line options. A leading space keeps spreadsheets from reading a formula",
            ),
        ],
    },
    TableFile {
        name: "history.csv",
        about: "Operations sorted by start time, from one trial (`edgelag history export`) or \
                a real store (`edgelag probe`).",
        groups: &[
            &column(
                "client",
                "Client: `POPULATION/LOCATION/USER`; for a real store, `LOCATION`",
            ),
            &column(
                "op",
                "`read`, `write` or `delete`; an update is a read and a write",
            ),
            &column("key", "Key"),
            &column("value", "Value; empty if nothing was found"),
            &column("start_ns", "Start, in nanoseconds"),
            &column("end_ns", "End, in nanoseconds"),
            &column("ok", "`ok`, `fail` or `info` (unknown)"),
            &column("version", "Position in the key's write order"),
            &column(
                "behind",
                "Versions behind; only with `--verdicts`, like the next columns",
            ),
            &column("stale_by_ns", "Nanoseconds since the first missed write"),
            &column(
                "violations",
                "Session guarantees that the operation violates",
            ),
        ],
    },
];

/// Returns the header row for the file `name`, or an empty vector if the table is unknown.
pub(crate) fn header(name: &str, axes: &[SweepAxis]) -> Vec<String> {
    let Some(table) = TABLES.iter().find(|table| table.name == name) else {
        return Vec::new();
    };

    let mut names = Vec::new();
    for column in table.columns() {
        if column.name == AXES[0].name {
            names.extend(axes.iter().map(|axis| axis_heading(table, axis)));
        } else {
            names.push(column.name.to_owned());
        }
    }
    names
}

/// Returns the column name for a sweep axis. Adds a `sweep.` prefix if the key would collide with a
/// built-in column, such as `trials`.
fn axis_heading(table: &TableFile, axis: &SweepAxis) -> String {
    if table.columns().any(|column| column.name == axis.path) {
        return format!("sweep.{}", axis.path);
    }
    csv_text(&axis.path)
}
