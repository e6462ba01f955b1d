use squorum_store::{StoreError, View};
use squorum_types::GroupId;

use super::keys::{applied_key, installed_key};
use crate::codec::{self, AppliedState, CodecError};

/// The Raft metadata of a group, as read from the state store.
#[derive(Debug, Clone, Default)]
pub(crate) struct StoredState {
    pub(crate) applied: AppliedState,
    /// The log position and membership of the last installed snapshot, if any. Right after a
    /// snapshot is installed, and until the next entry is applied, the state is allowed to be ahead
    /// of the log.
    pub(crate) installed: AppliedState,
}

impl StoredState {
    pub(crate) fn read<V: View>(view: &V, group: GroupId) -> Result<StoredState, StoreError> {
        let read = |key: &[u8]| -> Result<AppliedState, StoreError> {
            let Some(row) = view.get(key)? else {
                return Ok(AppliedState::default());
            };
            codec::decode_applied(&row).map_err(corrupt)
        };
        Ok(StoredState {
            applied: read(&applied_key(group))?,
            installed: read(&installed_key(group))?,
        })
    }
}

fn corrupt(error: CodecError) -> StoreError {
    StoreError::Corruption(error.to_string())
}
