//! Serializes completed trials so that an interrupted run can resume.

use std::io::Read;
use std::sync::Arc;

use flate2::Compression;
use flate2::bufread::{DeflateDecoder, DeflateEncoder};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};

use edgelag_model::case::{Case, Extension, TimeGrid};
use edgelag_scenario::{ContentHash, Scenario};
use edgelag_sim::counters::{FlowCounters, Segmented, StationCounters, Transients, TrialResult};

/// A hash of the scenario, case index, extension, and edgelag version. Cases with the same ID produce
/// identical trials.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug, Serialize, Deserialize)]
pub struct CaseId([u8; 32]);

impl CaseId {
    /// Returns the ID of every case in `scenario`. IDs are stable across search steps.
    pub fn all(scenario: &Scenario) -> Vec<CaseId> {
        let id =
            |content, position, case: &Case| CaseId::new(content, position, case.plan.extension);
        let Some(search) = &scenario.search else {
            let cases = scenario.cases.iter().enumerate();
            return cases
                .map(|(position, case)| id(scenario.content, position, case))
                .collect();
        };

        let mut ids = Vec::new();
        for point in search.series.iter().flat_map(|series| &series.points) {
            let cases = scenario.cases[point.cases.clone().unwrap_or_default()]
                .iter()
                .enumerate();
            ids.extend(cases.map(|(position, case)| id(point.content, position, case)));
        }
        ids
    }

    fn new(content: ContentHash, position: usize, extension: Extension) -> CaseId {
        let mut hash = Sha256::new_with_prefix(content.0);
        hash.update(format!("{} {position}", env!("CARGO_PKG_VERSION")));
        for time in [extension.lead, extension.baseline, extension.calm] {
            hash.update(time.as_nanos().to_le_bytes());
        }
        if let Some(method) = extension.method {
            hash.update(format!("{method:?}"));
        }
        CaseId(hash.finalize().into())
    }
}

/// A trial's on-disk record. `packed` is the DEFLATE-compressed result, and `length` is its
/// uncompressed size in bytes.
#[derive(Serialize, Deserialize)]
struct SerializedTrial<'b> {
    case: CaseId,
    trial: u32,
    length: u64,
    #[serde(borrow)]
    packed: &'b [u8],
}

/// Trial data is mostly empty histogram buckets, so slower levels barely improve compression.
const COMPRESSION_LEVEL: Compression = Compression::fast();

/// Serializes and compresses a trial result.
///
/// # Panics
/// Panics if postcard can't serialize the record, which would be a bug.
pub fn encode(case: CaseId, trial: u32, result: &TrialResult) -> Vec<u8> {
    let bytes = result.to_bytes();
    let mut packed = Vec::new();
    DeflateEncoder::new(bytes.as_slice(), COMPRESSION_LEVEL)
        .read_to_end(&mut packed)
        .expect("compressing in memory cannot fail");

    let record = SerializedTrial {
        case,
        trial,
        length: bytes.len() as u64,
        packed: &packed,
    };
    postcard::to_vec(&record).expect("bytes can be written into memory")
}

/// Returns true if a loaded trial has the dimensions that `case` requires. A mismatched trial can't
/// be summarized.
pub fn matches_case(result: &TrialResult, case: &Case) -> bool {
    result.is_compatible_with(&empty_trial(case), case.faults.len())
}

/// Creates a trial result sized for `case`, with all counters at zero.
pub(super) fn empty_trial(case: &Case) -> TrialResult {
    let grid = Arc::new(TimeGrid::new(case));
    let namespace = |index| Segmented::for_namespace(case, index, &grid, std::iter::empty());
    let station = StationCounters::empty(case, &grid);
    let links = if case.has_stations_or_links() {
        case.locations.len()
    } else {
        0
    };

    TrialResult {
        namespaces: case.namespace_indices().map(namespace).collect(),
        flows: FlowCounters::per_flow(case, &grid),
        stations: vec![station; case.stations.len()],
        egress: vec![Segmented::new(0, &grid); links],
        exposure: Segmented::new(0, &grid),
        fingerprint: 0,
        events: 0,
        faults: Vec::new(),
        stopped_by: None,
        unknown_queue: None,
        transients: Transients::default(),
        blocked_nanos: Default::default(),
    }
}

const MAX_UNCOMPRESSED_BYTES: u64 = 1 << 30;

/// A trial restored from the output of [`encode`].
#[derive(Debug)]
pub struct DecodedTrial {
    pub case: CaseId,
    /// The trial number within the case.
    pub trial: u32,
    pub result: TrialResult,
}

/// Deserializes a trial written by `encode`, or returns `None` if `bytes` is invalid.
pub fn decode(bytes: &[u8]) -> Option<DecodedTrial> {
    let record: SerializedTrial = postcard::from_bytes(bytes).ok()?;

    let limit = record.length.min(MAX_UNCOMPRESSED_BYTES);
    let mut uncompressed = Vec::new();
    let mut decoder = DeflateDecoder::new(record.packed).take(limit + 1);
    if decoder.read_to_end(&mut uncompressed).ok()? as u64 > limit {
        return None;
    }
    let result = TrialResult::from_bytes(&uncompressed)?;

    Some(DecodedTrial {
        case: record.case,
        trial: record.trial,
        result,
    })
}
