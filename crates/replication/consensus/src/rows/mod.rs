//! Raft metadata that is stored alongside each group's state machine rows.

mod keys;
mod stored_state;

pub use self::keys::{FIRST_STATE_BYTE, group_key_range};
pub(crate) use self::keys::{applied_key, first_state_key, installed_key};
pub(crate) use self::stored_state::StoredState;
