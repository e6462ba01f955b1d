//! Names of actions.

/// Actions on a queue that its policy cannot let other accounts do, whatever it says: `sqs:*` means the rest.
const NEVER_SHARED: [&str; 12] = [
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

/// What a policy has to allow for an action. A batch needs what one message needs: `sqs:SendMessage`.
pub(crate) fn permission(action: &str) -> &str {
    match sqs(action) {
        Some(_) => action.strip_suffix("Batch").unwrap_or(action),
        None => action,
    }
}

pub(crate) fn is_shared(action: &str) -> bool {
    !is_one_of(action, &NEVER_SHARED)
}

/// Returns true for the permissions that starting a role session needs. The role's trust policy must
/// allow each of them.
pub(crate) fn assumes_role(action: &str) -> bool {
    let starts_with = |prefix: &&str| {
        let start = action.get(..prefix.len());
        start.is_some_and(|start| start.eq_ignore_ascii_case(prefix))
    };
    ["sts:AssumeRole", "sts:TagSession", "sts:SetSourceIdentity"]
        .iter()
        .any(starts_with)
}

/// Whether it shows or replaces the policy of a queue or a topic.
pub(crate) fn opens_locked_resource(action: &str) -> bool {
    let of_topics = ["sns:GetTopicAttributes", "sns:SetTopicAttributes"];
    is_one_of(action, &["GetQueueAttributes", "SetQueueAttributes"])
        || of_topics
            .iter()
            .any(|known| known.eq_ignore_ascii_case(action))
}

/// The name of an SQS action, without its prefix.
pub(crate) fn sqs(action: &str) -> Option<&str> {
    let (service, name) = action.split_once(':')?;
    service.eq_ignore_ascii_case("sqs").then_some(name)
}

fn is_one_of(action: &str, names: &[&str]) -> bool {
    let is_it = |name: &str| names.iter().any(|known| known.eq_ignore_ascii_case(name));
    sqs(action).is_some_and(is_it)
}
