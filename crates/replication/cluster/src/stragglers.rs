//! Finds members whose binary does not support a given feature level, based on their reports.

use squorum_types::NodeId;
use thiserror::Error;

use super::ObservedMember;

/// A member that prevents the cluster from raising its feature level. The messages include advice
/// for the operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum Straggler {
    #[error(
        "node {node} runs an older version that supports only feature level {known}; upgrade \
         that node first"
    )]
    Older { node: NodeId, known: u32 },
    #[error(
        "node {0} is unreachable, so its version is unknown; start it with the new \
         version; if it is lost, run `squorum node replace {0}` or remove it"
    )]
    Unreachable(NodeId),
}

/// Returns a member that prevents the cluster from raising its feature level to `level`, if any.
/// Members that run an older version are reported before unreachable members.
pub fn straggler(members: &[ObservedMember], level: u32) -> Option<Straggler> {
    let alive = members.iter().filter(|member| member.is_alive);
    let older = alive.filter_map(|member| {
        let known = member.report.as_ref()?.feature_level;
        let node = member.node;
        (known < level).then_some(Straggler::Older { node, known })
    });
    let silent = members.iter().filter(|member| !member.is_alive);
    let silent = silent.map(|member| Straggler::Unreachable(member.node));
    older.chain(silent).next()
}

/// Returns `true` if every member has recorded on disk that the metadata group is at feature level
/// `level`. From that point on, no member can be restarted with an older binary, so it is safe to
/// raise the feature level of the shards as well.
pub fn all_have_stored(members: &[ObservedMember], level: u32) -> bool {
    members.iter().all(|member| {
        let report = member.report.as_ref();
        report.is_some_and(|report| report.stored_feature_level >= level)
    })
}
