use squorum_store::{StoreError, View};
use squorum_types::GroupId;

use super::keys::{applied_key, installed_key};
use crate::codec::{self, AppliedState, CodecError};

/// What the store holds of a group besides the replicated state's rows.
#[derive(Debug, Clone, Default)]
pub(crate) struct StoredState {
    pub(crate) applied: AppliedState,
    /// Where the rows stood when they came from a snapshot, if they ever did. Explains a state
    /// beyond the end of the log, as long as nothing was applied since.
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
