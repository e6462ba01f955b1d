//! Connects the state machines to the consensus layer and maintains the in-memory state derived
//! from applied entries.
//!
//! ```text
//!  entries ──► ShardState ──► ReadinessIndex: message counts and waiting long polls
//!              │              Digests: state digests for comparing replicas
//!              │              Incidents: redelivered and expired messages
//!          ──► MetaState  ──► Directory: queues by name
//!                             IdentityCache: credentials by access key ID
//!                             RecentOutcomes: outcomes of the latest commands
//! ```

mod arrivals;
mod digests;
mod directory;
mod identities;
mod incidents;
mod load;
mod meta_state;
mod parts;
mod readiness;
mod recent_outcomes;
mod shard_state;
mod storage_formats;
mod stored_level;

pub(crate) use self::arrivals::Arrivals;
pub use self::digests::Digests;
pub(crate) use self::directory::Directory;
pub(crate) use self::identities::IdentityCache;
pub(crate) use self::incidents::Incidents;
pub use self::incidents::{Expiry, SUSPECT_RECEIVES};
pub(crate) use self::load::LoadMeter;
pub use self::load::LoadSample;
pub(crate) use self::meta_state::{MetaState, TaskNotifiers};
pub use self::parts::GroupParts;
pub use self::readiness::{ReadinessIndex, ReadinessTotals};
pub(crate) use self::readiness::{ReceivePermit, Waiter, Wakeup};
pub(crate) use self::recent_outcomes::RecentOutcomes;
pub(crate) use self::shard_state::{Outcomes, ShardState};
pub use self::storage_formats::StorageFormats;
pub(crate) use self::stored_level::StoredLevel;
