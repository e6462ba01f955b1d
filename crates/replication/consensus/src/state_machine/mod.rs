//! Between openraft and the state that a group replicates.
//!
//! [`StateMachine`] is what openraft sees; it is not generic. It hands every batch of committed
//! entries to the group's own apply thread ([`applier`]), where the [`ReplicatedState`] lives.

mod applier;
mod job;
mod machine;
mod publication;
mod replicated_state;

#[cfg(all(test, feature = "testing"))]
mod tests;

pub(crate) use self::applier::Applier;
pub(crate) use self::job::{Committed, Job, Jobs, Worker};
pub(crate) use self::machine::StateMachine;
pub(crate) use self::publication::Publication;
pub use self::replicated_state::ReplicatedState;
