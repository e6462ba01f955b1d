//! The interface for authenticating requests.

use std::sync::Arc;

use async_trait::async_trait;
pub use squorum_proto::identity::AccessState;
use squorum_records::{RecordError, Records};

use crate::{Credential, CredentialError};

/// The authentication state of the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Access {
    pub state: AccessState,
    /// A counter that increases whenever any record changes.
    pub revision: u64,
}

/// Provides access to this node's replica of the users, roles, access keys and policies.
#[async_trait]
pub trait Identities: Records {
    /// Returns the cluster's authentication state.
    ///
    /// The result reflects every change that was acknowledged more than a second ago. If this node
    /// is lagging or partitioned, the method waits until the node has applied those changes.
    async fn access(&self) -> Result<Access, RecordError>;

    /// Returns the authentication state in the local replica, which may be out of date.
    ///
    /// Unlike [`Identities::access`], this method does not wait for the replica to catch up.
    fn access_now(&self) -> Result<Access, RecordError>;

    /// Returns `true` if this node is configured with a master key file or a KMS.
    fn has_master_key(&self) -> bool;

    /// Looks up an access key and its principal. `token` is the session token, if there is one.
    fn credential(
        &self,
        access_key_id: &str,
        token: Option<&str>,
    ) -> Result<Arc<Credential>, CredentialError>;
}
