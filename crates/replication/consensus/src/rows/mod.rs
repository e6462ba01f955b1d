//! What a group's part of the store holds besides the replicated state's own rows.

mod keys;
mod stored_state;

pub use self::keys::{FIRST_STATE_BYTE, group_key_range};
pub(crate) use self::keys::{applied_key, first_state_key, installed_key};
pub(crate) use self::stored_state::StoredState;
