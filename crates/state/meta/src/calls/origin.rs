use squorum_proto::{MalformedError, meta as proto};
use squorum_store::View;
use squorum_types::{Attempt, Feature};

use super::{attempts, stored};
use crate::command::context::Context;
use crate::command::{Command, RequestId, attempt};
use crate::{MetaError, MetaRejection, Outcome};

/// The IDs that are used to detect whether a command is a duplicate. Both are optional.
pub(crate) struct Origin {
    /// The ID that the proposing node reuses each time it retries the proposal.
    call: Option<RequestId>,
    /// The call ID and attempt number that the client supplied.
    attempt: Option<Attempt>,
}

impl Origin {
    /// Reads the IDs from a command. The client's call ID and attempt number are ignored at feature
    /// level 1, which does not support retry detection.
    pub(crate) fn decode<V>(
        context: &Context<'_, V>,
        command: &proto::Command,
    ) -> Result<Origin, MalformedError> {
        let cluster = context.cluster.as_ref();
        let detects_retries =
            cluster.is_some_and(|cluster| cluster.feature_level.has(Feature::RetryDetection));
        let attempt = command.attempt.as_ref().filter(|_| detects_retries);
        Ok(Origin {
            call: RequestId::decode_optional(&command.call_id)?,
            attempt: attempt.map(attempt::decode).transpose()?,
        })
    }

    /// Executes the command, or returns its stored outcome if it is a duplicate.
    pub(crate) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
        command: Command,
        run: impl FnOnce(&mut Context<'_, V>, Command) -> Result<Outcome, MetaError>,
    ) -> Result<Outcome, MetaError> {
        if let Some(call) = self.call
            && let Some(outcome) = super::stored_outcome(context, call, &command)?
        {
            return Ok(outcome);
        }
        let previous = match self.attempt {
            Some(attempt) => attempts::stored_outcome(context, attempt, &command)?,
            None => None,
        };
        let outcome = match previous {
            Some(Outcome::Rejected(MetaRejection::LateAttempt)) => {
                late_attempt_outcome(run(&mut context.dry_run(), command)?)
            }
            Some(outcome) => outcome,
            None => run(context, command)?,
        };
        if let Some(attempt) = self.attempt {
            attempts::store_outcome(context, attempt, &outcome)?;
        }
        if let Some(call) = self.call {
            super::store_outcome(context, call, &outcome)?;
        }
        Ok(outcome)
    }
}

/// Decides what to report for an attempt that arrived after the client had already sent a newer
/// one.
///
/// `outcome` is the result of a dry run of the command. If the dry run failed, then the newer
/// attempt must have failed with the same error, unless other calls have changed the state in the
/// meantime. In that case we report the error from the dry run. If the dry run would have taken
/// effect, we reject the attempt as late.
fn late_attempt_outcome(outcome: Outcome) -> Outcome {
    match stored::encode(&outcome) {
        None => outcome,
        Some(_) => Outcome::Rejected(MetaRejection::LateAttempt),
    }
}
