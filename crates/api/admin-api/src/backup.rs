//! Types for the routes under `/backup`, through which `squorum backup create` reads the cluster.

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

/// The content type of a chunk.
pub const CHUNK_CONTENT_TYPE: &str = "application/octet-stream";

/// The body of `POST /backup`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "kebab-case", tag = "step")]
pub enum BackupStep {
    /// Captures the whole cluster at one moment.
    Begin {
        /// The time after which a paused Raft group resumes by itself, at most 3,000.
        max_pause_ms: u64,
    },
    /// Releases the snapshot.
    End {
        /// The value that `begin` returned.
        snapshot: String,
        /// The value that `begin` returned if the backup was written completely, or null otherwise.
        taken_at_ms: Option<u64>,
    },
}

/// The response to the `begin` step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BackupBegun {
    /// A random ID that gives access to the chunks. Keep it secret.
    pub snapshot: String,
    /// The moment that the snapshot represents, in milliseconds since the Unix epoch.
    pub taken_at_ms: u64,
    /// An upper bound on the time for which writes were paused.
    pub paused_ms: u64,
    /// The approximate number of messages.
    pub messages: u64,
    /// The metadata group, followed by the shards in order.
    pub groups: Vec<CapturedGroup>,
}

/// A Raft group's part of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct CapturedGroup {
    /// The ID of the node that holds the group's rows.
    pub node: String,
    /// The Raft term of the group's last entry.
    pub term: u64,
    /// The log index of the group's last entry.
    pub index: u64,
    /// The group's log clock.
    pub clock_ms: u64,
}

/// The response to the `end` step.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct BackupEnded {
    /// Whether the cluster recorded the backup as its last successful one. It does so if the request has
    /// `taken_at_ms`.
    pub is_recorded: bool,
}

/// The response to `GET /backup/chunks`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ChunkList {
    /// Consecutive chunks of the group.
    pub chunks: Vec<ListedChunk>,
    /// The value of `start` for the next page, or null if this is the last page.
    pub next: Option<String>,
    /// The number of log entries that the responding node has applied in all groups. Its rate of
    /// increase shows how busy the cluster is.
    pub applied_entries: u64,
    /// Whether the chunks lack a message body that a new snapshot would not lack.
    pub is_outdated: bool,
}

/// A chunk of rows.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct ListedChunk {
    /// The chunk's first key, in hexadecimal.
    pub start: String,
    /// The SHA-256 digest of the chunk, in hexadecimal.
    pub digest: String,
    /// The size of the chunk.
    pub bytes: u64,
    /// The table that the rows belong to.
    pub table: u32,
    /// Number of messages among the rows.
    pub messages: u32,
    /// Number of messages whose bodies are damaged, and are missing from the chunk.
    pub stubs: u32,
}
