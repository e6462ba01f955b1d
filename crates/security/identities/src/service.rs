//! The interface through which requests are authenticated.

use std::sync::Arc;

pub use squorum_proto::identity::AccessState;
use squorum_records::{RecordError, Records};

use crate::{Credential, CredentialError};

/// Whether the cluster authenticates requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Access {
    pub state: AccessState,
    /// Increases with every change to a record.
    pub revision: u64,
}

/// Users, roles, access keys and policies, as this node knows them.
pub trait Identities: Records {
    /// Waits until this node knows every change that was acknowledged more than a second ago. This
    /// returns immediately unless the node is lagging or partitioned.
    fn access(&self) -> impl Future<Output = Result<Access, RecordError>> + Send;

    /// Looks up an access key and its principal. `token` is the session token, if there is one.
    fn credential(
        &self,
        access_key_id: &str,
        token: Option<&str>,
    ) -> Result<Arc<Credential>, CredentialError>;
}
