//! The commands of the metadata group. Most submodules define one command's type, its outcome and
//! how it is applied.

mod admit_node;
mod advance_member;
pub(crate) mod attempt;
mod attributes;
pub(crate) mod bootstrap;
mod change_cluster_settings;
mod change_records;
pub(crate) mod context;
mod controls;
mod create_queue;
mod delete_queue;
pub(crate) mod deleted_names;
mod member_changes;
mod move_tasks;
mod name_members;
pub(crate) mod outcome;
mod permissions;
mod placement;
mod purge;
mod raise_feature_level;
pub(crate) mod redrive;
mod remove_node;
mod restore;
mod set_attributes;
mod tags;
mod work_done;

pub use crate::request_id::RequestId;
pub use admit_node::{AdmitNode, AdmitRejection};
pub use advance_member::AdvanceMember;
pub use bootstrap::{Bootstrap, BootstrapOutcome};
pub use change_records::{
    ChangeRecords, RECORD_KEY_BYTES_MAX, RECORD_VALUE_BYTES_MAX, RECORDS_PER_CHANGE_MAX,
    RecordsOutcome,
};
pub use create_queue::{CreateQueue, CreateQueueOutcome};
pub use delete_queue::{DeleteQueue, DeleteQueueOutcome};
pub use move_tasks::{CancelMove, CancelMoveOutcome, ReportMove, StartMove, StartMoveOutcome};
pub use name_members::NameMembers;
pub use permissions::{AddPermission, PermissionOutcome, RemovePermission};
pub use placement::{
    GroupMove, PlacementChange, PlacementRejection, RecoverShards, SetPartitions, ShardRestart,
    ZONE_BYTES_MAX,
};
pub use purge::{Purge, PurgeOutcome};
pub use raise_feature_level::RaiseFeatureLevelOutcome;
pub use remove_node::RemoveRejection;
pub use restore::{RESTORED_BYTES_MAX, Restore};
pub use set_attributes::{SetAttributes, SetAttributesOutcome};
pub use tags::{TagQueue, TagsOutcome, UntagQueue};
pub use work_done::{WorkDone, WorkDoneOutcome};

use squorum_proto::meta::command::Operation;
use squorum_proto::{MalformedError, meta as proto};
use squorum_store::View;
use squorum_types::{Attempt, NodeId};

use self::context::Context;
use crate::{Cluster, ClusterSettings, FeatureLevel, MetaError, Outcome, StopPermit, cluster};

/// A command that can be proposed to the metadata group.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Command {
    /// Advances the log clock and continues any pending cleanup.
    Tick,
    Bootstrap(Bootstrap),
    RaiseFeatureLevel(FeatureLevel),
    ChangeClusterSettings(ClusterSettings),
    CreateQueue(Box<CreateQueue>),
    SetAttributes(Box<SetAttributes>),
    DeleteQueue(DeleteQueue),
    Purge(Purge),
    WorkDone(WorkDone),
    StartMove(Box<StartMove>),
    CancelMove(CancelMove),
    ReportMove(ReportMove),
    AdmitNode(AdmitNode),
    /// Starts removing a member from the cluster.
    RemoveNode(NodeId),
    /// Makes a leaving member join again.
    CancelDrain(NodeId),
    /// Grants a stop permit to a member, or ends its permit.
    SetStopPermit(NodeId, Option<StopPermit>),
    AdvanceMember(AdvanceMember),
    NameMembers(NameMembers),
    ChangePlacement(PlacementChange),
    AddPermission(Box<AddPermission>),
    RemovePermission(Box<RemovePermission>),
    TagQueue(Box<TagQueue>),
    UntagQueue(Box<UntagQueue>),
    ChangeRecords(Box<ChangeRecords>),
    Restore(Restore),
}

impl From<&Command> for proto::Command {
    fn from(command: &Command) -> Self {
        let operation = match command {
            Command::Tick => Operation::Tick(proto::Tick {}),
            Command::Bootstrap(bootstrap) => Operation::Bootstrap(bootstrap.into()),
            Command::RaiseFeatureLevel(level) => {
                let feature_level = Some((*level).into());
                Operation::RaiseFeatureLevel(proto::RaiseFeatureLevel { feature_level })
            }
            Command::ChangeClusterSettings(settings) => {
                let settings = Some((*settings).into());
                Operation::ChangeClusterSettings(proto::ChangeClusterSettings { settings })
            }
            Command::CreateQueue(create) => Operation::CreateQueue(create.as_ref().into()),
            Command::SetAttributes(set) => Operation::SetAttributes(set.as_ref().into()),
            Command::DeleteQueue(delete) => Operation::DeleteQueue(delete.into()),
            Command::Purge(purge) => Operation::Purge(purge.into()),
            Command::WorkDone(done) => Operation::WorkDone(done.into()),
            Command::StartMove(start) => Operation::StartMove(start.as_ref().into()),
            Command::CancelMove(cancel) => Operation::CancelMove(cancel.into()),
            Command::ReportMove(report) => Operation::ReportMove(report.into()),
            Command::AdmitNode(admit) => Operation::AdmitNode(admit.into()),
            Command::RemoveNode(node) => Operation::RemoveNode(proto::RemoveNode { node: node.0 }),
            Command::CancelDrain(node) => {
                Operation::CancelDrain(proto::CancelDrain { node: node.0 })
            }
            Command::SetStopPermit(node, permit) => {
                Operation::SetStopPermit(proto::SetStopPermit {
                    node: node.0,
                    permit: permit.map(Into::into),
                })
            }
            Command::AdvanceMember(advance) => Operation::AdvanceMember(advance.into()),
            Command::NameMembers(names) => Operation::NameMembers(names.into()),
            Command::ChangePlacement(change) => Operation::ChangePlacement(change.into()),
            Command::AddPermission(add) => Operation::AddPermission(add.as_ref().into()),
            Command::RemovePermission(remove) => {
                Operation::RemovePermission(remove.as_ref().into())
            }
            Command::TagQueue(tag) => Operation::TagQueue(tag.as_ref().into()),
            Command::UntagQueue(untag) => Operation::UntagQueue(untag.as_ref().into()),
            Command::ChangeRecords(change) => Operation::ChangeRecords(change.as_ref().into()),
            Command::Restore(restore) => Operation::Restore(restore.into()),
        };
        proto::Command {
            operation: Some(operation),
            ..proto::Command::default()
        }
    }
}

impl Command {
    /// Encodes the command with a call ID, so that it takes effect only once even if it is proposed
    /// repeatedly.
    pub fn encode_with_call(&self, call: RequestId) -> proto::Command {
        proto::Command {
            call_id: call.encode(),
            ..self.into()
        }
    }

    /// Like [`encode_with_call`](Self::encode_with_call), but also includes the call ID and attempt
    /// number from the client. This ensures that the call takes effect at most once, even if the
    /// client retries it through a different node.
    pub fn encode_with_attempt(&self, call: RequestId, attempt: Attempt) -> proto::Command {
        proto::Command {
            attempt: Some(attempt::encode(attempt)),
            ..self.encode_with_call(call)
        }
    }

    /// Returns `true` if the command depends on queues or records, which a restore replaces.
    pub fn depends_on_definitions(&self) -> bool {
        if let Command::ChangePlacement(change) = self {
            return matches!(change, PlacementChange::SetPartitions(_));
        }
        !matches!(
            self,
            Command::Tick
                | Command::Bootstrap(_)
                | Command::RaiseFeatureLevel(_)
                | Command::AdmitNode(_)
                | Command::RemoveNode(_)
                | Command::CancelDrain(_)
                | Command::SetStopPermit(..)
                | Command::AdvanceMember(_)
                | Command::NameMembers(_)
                | Command::Restore(_)
        )
    }

    /// Decodes a command.
    ///
    /// The result is nested because there are two kinds of error. The outer error is fatal, and
    /// means that the command was written by a newer version of Squorum. The inner error means that
    /// the command is malformed, so every version would reject it.
    pub(crate) fn decode(
        command: &proto::Command,
    ) -> Result<Result<Command, MalformedError>, MetaError> {
        let unknown = |what| MetaError::UnknownEntry { what };
        let operation = command.operation.as_ref();
        Ok(match operation.ok_or(unknown("a command"))? {
            Operation::Tick(_) => Ok(Command::Tick),
            Operation::Bootstrap(bootstrap) => Bootstrap::decode(bootstrap).map(Command::Bootstrap),
            Operation::RaiseFeatureLevel(raise) => {
                cluster::decode_feature_level(raise.feature_level).map(Command::RaiseFeatureLevel)
            }
            Operation::ChangeClusterSettings(change) => {
                let settings = change.settings.ok_or(MalformedError("cluster settings"));
                settings.map(|settings| Command::ChangeClusterSettings(settings.into()))
            }
            Operation::CreateQueue(create) => {
                CreateQueue::decode(create).map(|create| Command::CreateQueue(Box::new(create)))
            }
            Operation::SetAttributes(set) => {
                SetAttributes::decode(set).map(|set| Command::SetAttributes(Box::new(set)))
            }
            Operation::DeleteQueue(delete) => Ok(Command::DeleteQueue(delete.into())),
            Operation::Purge(purge) => Purge::decode(purge).map(Command::Purge),
            Operation::WorkDone(done) => {
                let kind = done.kind.ok_or(unknown("a kind of work"))?;
                WorkDone::decode(done, kind).map(Command::WorkDone)
            }
            Operation::StartMove(start) => {
                StartMove::decode(start).map(|start| Command::StartMove(Box::new(start)))
            }
            Operation::CancelMove(cancel) => CancelMove::decode(cancel).map(Command::CancelMove),
            Operation::ReportMove(report) => ReportMove::decode(report).map(Command::ReportMove),
            Operation::AdmitNode(admit) => Ok(Command::AdmitNode(admit.into())),
            Operation::RemoveNode(remove) => Ok(Command::RemoveNode(NodeId(remove.node))),
            Operation::CancelDrain(cancel) => Ok(Command::CancelDrain(NodeId(cancel.node))),
            Operation::SetStopPermit(set) => Ok(Command::SetStopPermit(
                NodeId(set.node),
                set.permit.map(Into::into),
            )),
            Operation::AdvanceMember(advance) => {
                AdvanceMember::decode(advance).map(Command::AdvanceMember)
            }
            Operation::NameMembers(names) => NameMembers::decode(names).map(Command::NameMembers),
            Operation::ChangePlacement(change) => {
                let change = change
                    .change
                    .as_ref()
                    .ok_or(unknown("a placement change"))?;
                PlacementChange::decode(change).map(Command::ChangePlacement)
            }
            Operation::AddPermission(add) => {
                AddPermission::decode(add).map(|add| Command::AddPermission(Box::new(add)))
            }
            Operation::RemovePermission(remove) => RemovePermission::decode(remove)
                .map(|remove| Command::RemovePermission(Box::new(remove))),
            Operation::TagQueue(tag) => {
                TagQueue::decode(tag).map(|tag| Command::TagQueue(Box::new(tag)))
            }
            Operation::Restore(restore) => Restore::decode(restore).map(Command::Restore),
            Operation::UntagQueue(untag) => Ok(Command::UntagQueue(Box::new(untag.into()))),
            Operation::ChangeRecords(change) => {
                ChangeRecords::decode(change).map(|change| Command::ChangeRecords(Box::new(change)))
            }
        })
    }
}

/// Executes a command in a cluster that has been bootstrapped.
pub(crate) fn run<V: View>(
    context: &mut Context<'_, V>,
    cluster: &Cluster,
    command: Command,
) -> Result<Outcome, MetaError> {
    let outcome = match command {
        Command::Tick | Command::Bootstrap(_) => {
            unreachable!("Tick and Bootstrap are handled by the caller")
        }
        Command::RaiseFeatureLevel(level) => {
            raise_feature_level::apply(context, cluster, level).map(Outcome::RaiseFeatureLevel)?
        }
        Command::ChangeClusterSettings(settings) => {
            change_cluster_settings::apply(context, cluster, settings);
            Outcome::Done
        }
        Command::CreateQueue(create) => create.apply(context, cluster)?,
        Command::SetAttributes(set) => set.apply(context, cluster)?,
        Command::DeleteQueue(delete) => Outcome::DeleteQueue(delete.apply(context, cluster)?),
        Command::Purge(purge) => Outcome::Purge(purge.apply(context, cluster)?),
        Command::WorkDone(done) => Outcome::WorkDone(done.apply(context)?),
        Command::StartMove(start) => Outcome::StartMove(start.apply(context)?),
        Command::CancelMove(cancel) => Outcome::CancelMove(cancel.apply(context)?),
        Command::ReportMove(report) => {
            report.apply(context)?;
            Outcome::Done
        }
        Command::AdmitNode(admit) => Outcome::AdmitNode(admit.apply(context)?),
        Command::RemoveNode(node) => Outcome::RemoveNode(remove_node::apply(context, node)?),
        Command::CancelDrain(node) => member_changes::cancel_drain(context, cluster, node)?,
        Command::SetStopPermit(node, permit) => {
            member_changes::set_stop_permit(context, cluster, node, permit)?
        }
        Command::AdvanceMember(advance) => {
            advance.apply(context)?;
            Outcome::Done
        }
        Command::NameMembers(names) => {
            names.apply(context, cluster)?;
            Outcome::Done
        }
        Command::ChangePlacement(change) => change.apply(context, cluster)?,
        Command::AddPermission(add) => Outcome::Permission(add.apply(context, cluster)?),
        Command::RemovePermission(remove) => Outcome::Permission(remove.apply(context, cluster)?),
        Command::TagQueue(tag) => Outcome::Tags(tag.apply(context, cluster)?),
        Command::UntagQueue(untag) => Outcome::Tags(untag.apply(context, cluster)?),
        Command::ChangeRecords(change) => Outcome::Records(change.apply(context, cluster)?),
        Command::Restore(restore) => restore.apply(context, cluster)?,
    };
    Ok(outcome)
}
