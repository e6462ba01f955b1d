//! Decodes and applies a single command of a log entry.

use squorum_proto::{MalformedError, meta as proto};
use squorum_store::View;
use squorum_types::Feature;

use crate::calls::Origin;
use crate::command::context::Context;
use crate::command::{self, Command};
use crate::restore_state::RestoreState;
use crate::{MetaError, MetaRejection, Outcome};

pub(crate) fn apply<V: View>(
    context: &mut Context<'_, V>,
    proposed: &proto::Command,
) -> Result<Outcome, MetaError> {
    let decoded = Command::decode(proposed)?;
    let origin = Origin::decode(context, proposed);
    let decoded = decoded.and_then(|command| Ok((command, origin?)));
    match (decoded, context.cluster.clone()) {
        (Err(MalformedError(what)), _) => Ok(Outcome::Rejected(MetaRejection::Malformed(what))),
        (Ok((Command::Tick, _)), _) => Ok(Outcome::Done),
        (Ok((Command::Bootstrap(bootstrap), _)), _) => {
            bootstrap.apply(context).map(Outcome::Bootstrap)
        }
        (Ok(_), None) => Ok(Outcome::Rejected(MetaRejection::NotBootstrapped)),
        (Ok((command, origin)), Some(cluster)) => {
            let restore = RestoreState::read(&context.txn)?;
            let is_current = !restore.is_in_progress() && restore.number == proposed.restore_number;
            if !is_current && command.depends_on_definitions() {
                return Ok(Outcome::Rejected(MetaRejection::Restoring));
            }
            // A repeated call returns its stored outcome instead, although it changed the version.
            let run = |context: &mut Context<'_, V>, command| {
                let expected = proposed.membership_version;
                let is_guarded =
                    expected != 0 && cluster.feature_level.has(Feature::GuardedMembership);
                if is_guarded && context.membership()?.version != expected {
                    return Ok(Outcome::Rejected(MetaRejection::MembershipChanged));
                }
                command::run(context, &cluster, command)
            };
            origin.apply(context, command, run)
        }
    }
}
