//! The legs of an exchange, and the parts of a scenario's network section that the model uses.

use schemars::JsonSchema;
use serde::Deserialize;

use edgelag_base::Duration;
use edgelag_base::dist::Dist;

use super::profile::Profile;

/// The role of a message. Each role can have its own delay distribution.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Leg {
    /// Request from a location to an upper cache or a coordinator.
    Request,
    /// Response to `Request`.
    Response,
    /// Read request from a coordinator to a replica.
    ReadRequest,
    /// Response to `ReadRequest`.
    ReadResponse,
    /// Write from a coordinator or primary to a replica.
    WriteRequest,
    /// Acknowledgment of `WriteRequest`.
    WriteAck,
}

impl Leg {
    /// All legs, in the order of [`LegsSpec`].
    pub const ALL: [Leg; 6] = [
        Leg::Request,
        Leg::Response,
        Leg::ReadRequest,
        Leg::ReadResponse,
        Leg::WriteRequest,
        Leg::WriteAck,
    ];

    /// Whether the message returns to the initiator of the exchange.
    pub const fn is_response(self) -> bool {
        matches!(self, Leg::Response | Leg::ReadResponse | Leg::WriteAck)
    }
}

/// Network delays from geographic distances.
#[derive(Clone, Copy, Debug, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct GeoSpec {
    /// Type of network path.
    pub profile: Profile,
}

/// Delay distributions for individual steps of an exchange, drawn for each message. Steps without a
/// value use the delays of the rest of the network.
#[derive(Clone, Debug, Default, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct LegsSpec {
    /// Request from a location to an upper cache or a coordinator.
    pub(crate) request: Option<Dist<Duration>>,
    /// Response to `request`.
    pub(crate) response: Option<Dist<Duration>>,
    /// Read request from a coordinator to a replica (R in the WARS model).
    pub(crate) read_request: Option<Dist<Duration>>,
    /// Response to `read_request` (S in the WARS model).
    pub(crate) read_response: Option<Dist<Duration>>,
    /// Write from a coordinator or primary to a replica (W in the WARS model).
    pub(crate) write_request: Option<Dist<Duration>>,
    /// Acknowledgment of `write_request` (A in the WARS model).
    pub(crate) write_ack: Option<Dist<Duration>>,
}

impl LegsSpec {
    /// The legs in the order of [`Leg::ALL`].
    pub fn into_legs(self) -> [Option<Dist<Duration>>; Leg::ALL.len()] {
        [
            self.request,
            self.response,
            self.read_request,
            self.read_response,
            self.write_request,
            self.write_ack,
        ]
    }
}
