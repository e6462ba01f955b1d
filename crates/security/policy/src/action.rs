//! Classifies actions by name.

/// The SQS actions that a queue policy can never grant to another account. They are excluded even
/// if the policy allows `sqs:*`.
const NEVER_CROSS_ACCOUNT: [&str; 12] = [
    "AddPermission",
    "CancelMessageMoveTask",
    "CreateQueue",
    "DeleteQueue",
    "ListMessageMoveTasks",
    "ListQueues",
    "ListQueueTags",
    "RemovePermission",
    "SetQueueAttributes",
    "StartMessageMoveTask",
    "TagQueue",
    "UntagQueue",
];

/// Returns the permission that an action requires. A batch action requires the same permission as
/// its single-message form. For example, `sqs:SendMessageBatch` requires `sqs:SendMessage`.
pub(crate) fn permission(action: &str) -> &str {
    match sqs(action) {
        Some(_) => action.strip_suffix("Batch").unwrap_or(action),
        None => action,
    }
}

pub(crate) fn allows_cross_account(action: &str) -> bool {
    !is_one_of(action, &NEVER_CROSS_ACCOUNT)
}

/// Returns `true` if the action is one of the permissions involved in assuming a role. The role's
/// trust policy must allow each of these permissions.
pub(crate) fn assumes_role(action: &str) -> bool {
    let starts_with = |prefix: &&str| {
        let start = action.get(..prefix.len());
        start.is_some_and(|start| start.eq_ignore_ascii_case(prefix))
    };
    ["sts:AssumeRole", "sts:TagSession", "sts:SetSourceIdentity"]
        .iter()
        .any(starts_with)
}

/// Returns `true` if the action can read or replace the policy of a queue or topic.
pub(crate) fn accesses_resource_policy(action: &str) -> bool {
    let topic_actions = ["sns:GetTopicAttributes", "sns:SetTopicAttributes"];
    is_one_of(action, &["GetQueueAttributes", "SetQueueAttributes"])
        || topic_actions
            .iter()
            .any(|known| known.eq_ignore_ascii_case(action))
}

/// Returns the action name without its `sqs:` prefix, or `None` if the action belongs to another
/// service.
pub(crate) fn sqs(action: &str) -> Option<&str> {
    let (service, name) = action.split_once(':')?;
    service.eq_ignore_ascii_case("sqs").then_some(name)
}

fn is_one_of(action: &str, names: &[&str]) -> bool {
    let is_match = |name: &str| names.iter().any(|known| known.eq_ignore_ascii_case(name));
    sqs(action).is_some_and(is_match)
}
