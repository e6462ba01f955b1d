//! The groups of a node as the consensus layer runs them, and what their entries change here.
//!
//! ```text
//!  entries ──► ShardState ──► Board: what partitions hold, who waits for it
//!              │              Digests: whether replicas are equal
//!          ──► MetaState  ──► Directory: queues by name
//!                             IdentityCache: holders of access keys
//!                             RecentOutcomes: of the latest commands
//! ```

mod arrivals;
mod digests;
mod directory;
mod identities;
mod meta_state;
mod parts;
mod readiness;
mod recent_outcomes;
mod shard_state;
mod stored_level;

pub(crate) use self::arrivals::Arrivals;
pub(crate) use self::digests::Digests;
pub(crate) use self::directory::Directory;
pub(crate) use self::identities::IdentityCache;
pub(crate) use self::meta_state::{AppliedCommand, MetaState, News};
pub(crate) use self::parts::GroupParts;
pub(crate) use self::readiness::{ReadinessIndex, ReadinessTotals, ReceivePermit};
pub(crate) use self::recent_outcomes::RecentOutcomes;
pub(crate) use self::shard_state::{Outcomes, ShardState};
pub(crate) use self::stored_level::StoredLevel;
