//! Proposes metadata commands on behalf of clients that may retry, possibly through another node.
//! See [`Attempt`].

use squorum_meta::{Command, MetaRejection, Outcome, read};
use squorum_types::Caller;
use squorum_types::service::ServiceError;

use super::MetaHandle;
use crate::error::failed_read;

impl MetaHandle {
    /// Like [`MetaHandle::propose`], but for a command that a client requested. If the request is a
    /// retry, returns the outcome of the earlier attempt.
    pub(crate) async fn propose_for(
        &self,
        caller: &Caller,
        command: &Command,
    ) -> Result<Outcome, ServiceError> {
        let encoded = match caller.attempt {
            Some(attempt) => command.encode_with_attempt(self.new_call(), attempt),
            None => command.encode_with_call(self.new_call()),
        };
        match self.propose_repeatedly(encoded, command).await? {
            Outcome::Rejected(rejection @ MetaRejection::LateAttempt) => {
                Err(ServiceError::Unsupported {
                    reason: rejection.to_string(),
                })
            }
            outcome => Ok(outcome),
        }
    }

    /// Returns `true` if the client may have made other attempts at this request.
    ///
    /// This is always the case if the request is a retry. A first attempt can also be preceded by
    /// other attempts, either because it was delayed and a retry overtook it, or because the client
    /// reused its ID. We detect both situations by looking for a record of the other attempts in
    /// the local replica.
    pub(crate) fn may_have_other_attempts(&self, caller: &Caller) -> Result<bool, ServiceError> {
        match caller.attempt {
            Some(attempt) if attempt.number == 1 => {
                read::has_attempts(&self.store, attempt).map_err(failed_read)
            }
            attempt => Ok(attempt.is_some()),
        }
    }
}
