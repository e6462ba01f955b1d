//! Declares the permission that each SQS action requires. The match is exhaustive, so an undeclared
//! action is a compile error.

use squorum_pipeline::{Category, Permission, Signature};

use super::SERVICE;
use super::generated::Action;

impl Action {
    /// Parses an action name. Case is ignored, and the `sqs:` prefix is optional.
    pub(crate) fn named(name: &str) -> Option<Action> {
        let name = name.to_ascii_lowercase();
        let name = name.strip_prefix("sqs:").unwrap_or(&name);
        let mut actions = Action::ALL.into_iter();
        actions.find(|action| action.as_str().eq_ignore_ascii_case(name))
    }

    pub(crate) fn declaration(self) -> squorum_pipeline::Action<'static> {
        let (permission, category) = self.permission_and_category();
        squorum_pipeline::Action {
            service: SERVICE,
            name: self.as_str(),
            permission: Permission::Policy(permission),
            signature: Signature::Optional,
            category,
        }
    }

    pub(super) const fn permission(self) -> &'static str {
        self.permission_and_category().0
    }

    /// Returns the action's permission and category. A batch action requires the same permission as
    /// its single-message counterpart.
    const fn permission_and_category(self) -> (&'static str, Category) {
        use Action as A;
        use Category::{Messages, Read, Write};
        match self {
            A::SendMessage | A::SendMessageBatch => ("sqs:SendMessage", Messages),
            A::ReceiveMessage => ("sqs:ReceiveMessage", Messages),
            A::DeleteMessage | A::DeleteMessageBatch => ("sqs:DeleteMessage", Messages),
            A::ChangeMessageVisibility | A::ChangeMessageVisibilityBatch => {
                ("sqs:ChangeMessageVisibility", Messages)
            }
            A::GetQueueAttributes => ("sqs:GetQueueAttributes", Read),
            A::GetQueueUrl => ("sqs:GetQueueUrl", Read),
            A::ListDeadLetterSourceQueues => ("sqs:ListDeadLetterSourceQueues", Read),
            A::ListMessageMoveTasks => ("sqs:ListMessageMoveTasks", Read),
            A::ListQueueTags => ("sqs:ListQueueTags", Read),
            A::ListQueues => ("sqs:ListQueues", Read),
            A::AddPermission => ("sqs:AddPermission", Write),
            A::CancelMessageMoveTask => ("sqs:CancelMessageMoveTask", Write),
            A::CreateQueue => ("sqs:CreateQueue", Write),
            A::DeleteQueue => ("sqs:DeleteQueue", Write),
            A::PurgeQueue => ("sqs:PurgeQueue", Write),
            A::RemovePermission => ("sqs:RemovePermission", Write),
            A::SetQueueAttributes => ("sqs:SetQueueAttributes", Write),
            A::StartMessageMoveTask => ("sqs:StartMessageMoveTask", Write),
            A::TagQueue => ("sqs:TagQueue", Write),
            A::UntagQueue => ("sqs:UntagQueue", Write),
        }
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use squorum_policy::{QUEUE_PERMISSIONS, queue_permission};

    use super::*;

    #[test]
    fn the_policy_crate_lists_the_same_permissions() {
        let declared = BTreeSet::from(Action::ALL.map(Action::permission));
        assert_eq!(Vec::from_iter(declared), QUEUE_PERMISSIONS);
        for action in Action::ALL {
            assert_eq!(queue_permission(action.as_str()), Some(action.permission()));
        }
    }
}
