//! Connects openraft to a group's replicated state machine.
//!
//! [`StateMachine`] is the non-generic type that openraft calls. It passes each batch of committed
//! entries to the group's apply thread (see [`applier`]), which owns the [`ReplicatedState`].

mod applier;
mod job;
mod machine;
mod published_state;
mod replicated_state;

#[cfg(all(test, feature = "testing"))]
mod tests;

pub(crate) use self::applier::Applier;
pub(crate) use self::job::{Committed, Job, Jobs, Worker};
pub(crate) use self::machine::StateMachine;
pub(crate) use self::published_state::PublishedState;
pub use self::replicated_state::ReplicatedState;
