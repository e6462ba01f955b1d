//! Rejects the attributes that promise a protection which the cluster would not apply.
//!
//! A cluster without authentication protects nothing and accepts them, so that definitions from AWS
//! work in tests. A value that is already stored can always be repeated or removed.

use squorum_identities::AccessState;
use squorum_pipeline::Call;

pub(crate) const KMS_KEY: &str = "KmsMasterKeyId";
pub(crate) const NO_MASTER_KEY: &str = "The cluster has no master key, so messages would not be \
    encrypted. Set --master-key-file or --kms-key on every node, or remove the attribute.";

/// Returns `true` if the request must not change a `KmsMasterKeyId` from `stored` to `new`.
pub(crate) fn rejects_kms_key(call: &Call<'_>, stored: Option<&str>, new: Option<&str>) -> bool {
    rejects(call, stored.unwrap_or_default(), new.unwrap_or_default())
        && !call.backend.has_master_key()
}

/// Returns `true` if the request must not change an attribute that has no effect.
pub(crate) fn rejects(call: &Call<'_>, stored: &str, new: &str) -> bool {
    // The requester does not have this state if it is the node itself, for `serve --resources`.
    let is_open = || (call.backend.access_now()).is_ok_and(|it| it.state != AccessState::Closed);
    !new.is_empty() && new != stored && !is_open()
}
