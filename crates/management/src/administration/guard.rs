//! Proposes membership changes that are safe only for the membership that they were checked against.

use std::sync::Arc;
use std::time::Duration;

use squorum_meta::{ClusterMembership, Command, MetaRejection, Outcome};
use squorum_types::service::ServiceError;
use tokio::time::Instant;

use super::Administration;

/// Maximum time for repeating a check because the membership keeps changing.
const RETRY_TIME: Duration = Duration::from_secs(5);

/// The result of checking a change against the membership.
pub(super) enum Checked<T> {
    /// The command is safe. The value is passed on to the caller.
    Propose(Command, T),
    /// Nothing has to be proposed.
    Done(T),
}

impl Administration {
    /// Runs `check` on the latest membership and proposes its command. If the membership changes in
    /// between, the command has no effect and the check runs again.
    pub(super) async fn guarded<T, E, F>(
        &self,
        check: impl Fn(Arc<ClusterMembership>) -> F,
    ) -> Result<(Outcome, T), E>
    where
        E: From<ServiceError>,
        F: Future<Output = Result<Checked<T>, E>>,
    {
        let meta = &self.node.meta;
        let deadline = Instant::now() + self.node.gateway().time_limits().scale(RETRY_TIME);
        while Instant::now() < deadline {
            meta.catch_up().await?;
            let membership = self.node.membership.get();
            let version = membership.version;
            match check(membership).await? {
                Checked::Done(value) => return Ok((Outcome::Done, value)),
                Checked::Propose(command, value) => {
                    let outcome = meta.propose_guarded(&command, version).await?;
                    if outcome != Outcome::Rejected(MetaRejection::MembershipChanged) {
                        return Ok((outcome, value));
                    }
                }
            }
        }
        let reason = "the membership keeps changing; try again";
        Err(ServiceError::Unavailable { reason }.into())
    }
}
