//! Finds damaged data, and repairs it from the other replicas. See ADR 33.
//!
//! ```text
//!  scrubber, receives ──► Damage: the known stubs ──► repairer ──┐
//!  scrubber, relay, backups, incoming snapshots ─────────────────┴─► fetch ══► other replicas
//! ```
//!
//! Invariants:
//!
//! 1. `apply` never waits for a repair, and no node decides that a message is lost. A stub stays
//!    until an ordinary command removes it.
//! 2. A repair is written between two batches of entries, and only into a row that is still a stub
//!    of the same body.
//! 3. Nothing discards a copy of a body while another replica is known to need it.

mod fetch;
mod pass;
mod rebuild;
mod repairer;
mod scrubber;
mod snapshots;
mod source;

pub use self::scrubber::Scrubber;
pub use self::snapshots::IncomingStubs;
