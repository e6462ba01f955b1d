//! Whose program does not have a feature level, as the members say themselves.

use squorum_types::NodeId;
use thiserror::Error;

use super::ObservedMember;

/// A member that keeps the cluster from going on to a feature level, and what an operator can do.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum Straggler {
    #[error("node {node} runs an older version, which has feature level {known}: update it first")]
    Older { node: NodeId, known: u32 },
    #[error(
        "node {0} is not heard, so its version is not known: start it with the new one, or take it \
         out by `squorum node remove {0}`"
    )]
    Silent(NodeId),
}

/// The first one, if there is any. Who runs an older program comes before who is away.
pub fn straggler(members: &[ObservedMember], level: u32) -> Option<Straggler> {
    let alive = members.iter().filter(|member| member.is_alive);
    let older = alive.filter_map(|member| {
        let known = member.report.as_ref()?.feature_level;
        let node = member.node;
        (known < level).then_some(Straggler::Older { node, known })
    });
    let silent = members.iter().filter(|member| !member.is_alive);
    let silent = silent.map(|member| Straggler::Silent(member.node));
    older.chain(silent).next()
}

/// Whether every member would still have `level` of meta after a crash. A program that does not know it
/// does not start there any more, so no shard meets one.
pub fn all_have_stored(members: &[ObservedMember], level: u32) -> bool {
    members.iter().all(|member| {
        let report = member.report.as_ref();
        report.is_some_and(|report| report.stored_feature_level >= level)
    })
}
