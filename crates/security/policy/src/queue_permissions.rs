//! The SQS permissions that a policy can grant.
//!
//! A test in `squorum-aws` checks that this list matches the actions that the server implements.

/// Every SQS permission, in alphabetical order.
pub const QUEUE_PERMISSIONS: &[&str] = &[
    "sqs:AddPermission",
    "sqs:CancelMessageMoveTask",
    "sqs:ChangeMessageVisibility",
    "sqs:CreateQueue",
    "sqs:DeleteMessage",
    "sqs:DeleteQueue",
    "sqs:GetQueueAttributes",
    "sqs:GetQueueUrl",
    "sqs:ListDeadLetterSourceQueues",
    "sqs:ListMessageMoveTasks",
    "sqs:ListQueueTags",
    "sqs:ListQueues",
    "sqs:PurgeQueue",
    "sqs:ReceiveMessage",
    "sqs:RemovePermission",
    "sqs:SendMessage",
    "sqs:SetQueueAttributes",
    "sqs:StartMessageMoveTask",
    "sqs:TagQueue",
    "sqs:UntagQueue",
];

/// Returns the permission that an SQS action requires, or `None` if there is no such action.
///
/// The name is case-insensitive and the `sqs:` prefix is optional. A batch action requires the same
/// permission as the corresponding action on a single message.
pub fn queue_permission(action: &str) -> Option<&'static str> {
    let action = action.to_ascii_lowercase();
    let action = match action.strip_prefix("sqs:").unwrap_or(&action) {
        "sendmessagebatch" => "sendmessage",
        "deletemessagebatch" => "deletemessage",
        "changemessagevisibilitybatch" => "changemessagevisibility",
        action => action,
    };
    let mut permissions = QUEUE_PERMISSIONS.iter().copied();
    permissions.find(|permission| permission["sqs:".len()..].eq_ignore_ascii_case(action))
}
