//! Commands for clients that may ask again, through this node or another: see [`Attempt`].

use squorum_meta::{Command, MetaRejection, Outcome, read};
use squorum_store::Store;
use squorum_types::service::ServiceError;
use squorum_types::{Attempt, Caller};

use super::MetaHandle;
use crate::error::failed_read;

/// The cluster's feature level from which on meta remembers attempts.
const LEVEL: u32 = 2;

impl<S: Store> MetaHandle<S> {
    /// Proposes what a client's call asks for, as [`MetaHandle::propose`] does. An attempt after
    /// others has their outcome.
    pub(crate) async fn propose_for(
        &self,
        caller: &Caller,
        command: &Command,
    ) -> Result<Outcome, ServiceError> {
        let call = self.new_call();
        let command = match self.known_attempt(caller) {
            Some(attempt) => command.of_attempt(call, attempt),
            None => command.of_call(call),
        };
        match self.propose_repeatedly(&command).await? {
            Outcome::Rejected(rejection @ MetaRejection::LateAttempt) => {
                Err(ServiceError::Unsupported {
                    reason: rejection.to_string(),
                })
            }
            outcome => Ok(outcome),
        }
    }

    /// Whether there may be other attempts of the caller's call. A first attempt has others beside it
    /// only if it is late, or its id was used before: then this replica knows.
    pub(crate) fn may_have_others(&self, caller: &Caller) -> Result<bool, ServiceError> {
        match self.known_attempt(caller) {
            Some(attempt) if attempt.number == 1 => {
                read::knows_attempts(&self.store, attempt).map_err(failed_read)
            }
            attempt => Ok(attempt.is_some()),
        }
    }

    fn known_attempt(&self, caller: &Caller) -> Option<Attempt> {
        let level = *self.feature_level.borrow();
        caller.attempt.filter(|_| level >= LEVEL)
    }
}
