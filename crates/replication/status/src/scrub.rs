//! The state of a member's scrubber.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The progress of a member's scrubber, and the damage that the member knows of.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ScrubStatus {
    /// The time at which the last complete pass ended, in milliseconds since the Unix epoch. Null if
    /// there has been none.
    pub completed_at_ms: Option<u64>,
    /// The number of the latest request that a complete pass has served. See `POST /scrub`.
    pub completed_pass: u64,
    /// The estimated progress of the running pass. Null between passes.
    pub percent: Option<u32>,
    /// The number of messages that the member has repaired since it started.
    pub repaired_messages: u64,
    /// The number of messages for which the member has found no intact copy.
    pub damaged_messages: u32,
    /// The number of damaged log segments that the member has discarded since it started.
    pub discarded_segments: u64,
    /// The number of damaged log segments that the member still needs.
    pub damaged_segments: u32,
    /// Describes damage to the state store that only a rebuild can repair. Null if there is none.
    pub store_damage: Option<String>,
}
