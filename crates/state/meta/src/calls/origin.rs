use squorum_proto::{MalformedError, meta as proto};
use squorum_store::View;
use squorum_types::{Attempt, Feature};

use super::{attempts, kept};
use crate::command::{Command, RequestId, attempt};
use crate::context::Context;
use crate::{MetaError, MetaRejection, Outcome};

/// What a command is proposed for, if it says so.
pub(crate) struct Origin {
    /// A node's call: the node proposes the command until the outcome is known.
    call: Option<RequestId>,
    /// An attempt of a client's call.
    attempt: Option<Attempt>,
}

impl Origin {
    /// At feature level 1 nobody knows attempts.
    pub(crate) fn decode<V>(
        context: &Context<'_, V>,
        command: &proto::Command,
    ) -> Result<Origin, MalformedError> {
        let cluster = context.cluster.as_ref();
        let knows_attempts =
            cluster.is_some_and(|cluster| cluster.feature_level.has(Feature::RetryDetection));
        let attempt = command.attempt.as_ref().filter(|_| knows_attempts);
        Ok(Origin {
            call: RequestId::decode_optional(&command.call_id)?,
            attempt: attempt.map(attempt::decode).transpose()?,
        })
    }

    /// Runs the command, or answers what it came to before.
    pub(crate) fn apply<V: View>(
        self,
        context: &mut Context<'_, V>,
        command: Command,
        run: impl FnOnce(&mut Context<'_, V>, Command) -> Result<Outcome, MetaError>,
    ) -> Result<Outcome, MetaError> {
        if let Some(call) = self.call
            && let Some(outcome) = super::outcome_of(context, call, &command)?
        {
            return Ok(outcome);
        }
        let known = match self.attempt {
            Some(attempt) => attempts::outcome_of(context, attempt, &command)?,
            None => None,
        };
        let outcome = match known {
            Some(Outcome::Rejected(MetaRejection::LateAttempt)) => {
                refusal_now(run(&mut context.apart(), command)?)
            }
            Some(outcome) => outcome,
            None => run(context, command)?,
        };
        if let Some(attempt) = self.attempt {
            attempts::keep(context, attempt, &outcome)?;
        }
        if let Some(call) = self.call {
            super::keep(context, call, &outcome)?;
        }
        Ok(outcome)
    }
}

/// The outcome of a late attempt: the refusal that its command gets now. The later attempt got the
/// same one, unless other calls have changed something since.
fn refusal_now(outcome: Outcome) -> Outcome {
    match kept::encode(&outcome) {
        None => outcome,
        Some(_) => Outcome::Rejected(MetaRejection::LateAttempt),
    }
}
