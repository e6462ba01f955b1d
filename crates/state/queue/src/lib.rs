//! The replicated state machine of a shard. It stores queue partitions along with their messages,
//! deliveries, message groups and deduplication records.
//!
//! The state machine is synchronous and deterministic. [`Shard::apply`] takes a log entry and
//! produces writes to a transaction, an outcome for each command, and a status update for each
//! affected partition. The current time is part of the entry. This crate never reads a clock,
//! generates random numbers, performs I/O or iterates over a hash table.
//!
//! # Invariants
//!
//! 1. All state is in the store, and the in-memory contents of a [`Shard`] are only a cache. Cache
//!    sizes and restarts have no effect on writes, outcomes or digests.
//! 2. Memory use is bounded by [`Limits`] and does not grow with the backlog. Messages that have
//!    never been received are tracked by a single cursor into the message table.
//! 3. Scans start at a live row. Skipping a deleted row costs as much as reading a live one, so
//!    heads, cursors and floors are persisted.
//! 4. Every loop has a work budget that depends only on the entry and the replicated state.
//!
//! # Modules
//!
//! - `apply` applies log entries, and `commands` has one handler per command.
//! - `partition` implements a single partition, and `partitions` caches partitions in memory.
//! - `ledger` divides the limits of a queue among its partitions.
//! - `index` provides on-disk ordered sets with an in-memory window.
//! - `session` makes proposals exactly-once, and `sessions` tracks the session of each gateway.
//! - `outbox` and `inbox` handle transfers to and from other shards.
//! - `publications` deduplicates messages published to FIFO topics.
//! - `names` reads the messages that have a name.
//! - `peek` reads messages without receiving them, and `inspect` finds those that may be stuck.
//! - `backup` selects and checks the rows of a backup, and `restore` loads them.
//! - `stubs` identifies and fills the messages whose envelope is damaged.
//! - `keys` defines the key layout.

mod apply;
pub mod backup;
mod commands;
mod copies;
mod discards;
mod envelopes;
mod garbage;
mod inbox;
mod index;
mod inspect;
mod keys;
mod ledger;
mod limits;
mod names;
mod outbox;
mod partition;
mod partitions;
mod peek;
mod publications;
mod queues;
mod recovery;
mod restore;
mod restore_state;
mod rows;
mod session;
mod sessions;
mod shard;
mod sizes;
mod step;
mod stored_message;
mod stubs;

pub use apply::{CommandOutcome, ShardApplyResult};
pub use discards::Discards;
pub use envelopes::scan_envelopes;
pub use inspect::{UnfinishedMessage, inspect};
pub use keys::{messages_range, shard_range};
pub use limits::{Limits, RESPONSE_BYTES, SELECTED_MESSAGES_MAX};
pub use names::{list_names, read_name, read_named_message};
pub use outbox::{copy_bytes, outbox_key, read_outbox, read_outbox_targets, targets_of};
pub use partition::{
    CreditNotice, PartitionStatus, read_credit_notices, read_status, read_statuses,
    read_wall_clock_statuses,
};
pub use peek::{
    PeekBounds, PeekSelection, Peeked, PeekedGroup, PeekedGroups, PeekedRow, find_message, peek,
    peek_groups,
};
pub use recovery::Recovery;
pub use shard::Shard;
pub use sizes::{Generation, SizeChange, read_generations, scan_sizes, size_changes};
pub use stored_message::{StoredMessage, read_message};
pub use stubs::{
    FoundBody, StubRow, can_hold_stub, describe_row, find_body, read_wall_ahead_ms, shard_of_key,
    visible_id,
};
