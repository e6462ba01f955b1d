//! Declares the permission and resource scope of each SNS action. The match is exhaustive, so an
//! undeclared action is a compile error.

use std::sync::LazyLock;

use squorum_pipeline::{Category, Permission, Signature};

use super::{Action, SERVICE};

/// The type of resource that an action is authorized against.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Scope {
    /// The action applies to all topics in the caller's account.
    Account,
    /// The action applies to one topic, and the topic's policy can either allow or deny it.
    SharedTopic,
    /// The action applies to one topic. The topic's policy can deny the action, but cannot allow
    /// it.
    Topic,
    /// The action applies to a subscription and is authorized against the subscription's topic. The
    /// topic's policy can deny the action, but cannot allow it.
    Subscription,
}

/// Returns `true` if this action can be invoked through a link in an SNS message, such as an
/// unsubscribe link. These links are not signed and have no `Version` parameter.
pub(crate) fn is_link(action: &str) -> bool {
    Action::parse(action).is_some_and(|action| action.declaration().signature == Signature::Link)
}

impl Action {
    /// Parses an action name. Case is ignored, and the `sns:` prefix is optional.
    pub(crate) fn named(name: &str) -> Option<Action> {
        Action::ALL.into_iter().find(|action| {
            let names = [action.as_str(), action.qualified()];
            names.iter().any(|known| known.eq_ignore_ascii_case(name))
        })
    }

    pub(crate) fn declaration(self) -> squorum_pipeline::Action<'static> {
        let permission = match self {
            Action::PublishBatch => Action::Publish.qualified(),
            _ => self.qualified(),
        };
        squorum_pipeline::Action {
            service: SERVICE,
            name: self.as_str(),
            permission: Permission::Policy(permission),
            signature: match self {
                Action::ConfirmSubscription | Action::Unsubscribe => Signature::Link,
                _ => Signature::Required,
            },
            category: self.scope_and_category().1,
        }
    }

    /// Returns the name that is used in policies and metrics, such as `sns:Publish`.
    pub(crate) fn qualified(self) -> &'static str {
        static NAMES: LazyLock<[String; Action::ALL.len()]> =
            LazyLock::new(|| Action::ALL.map(|action| format!("{SERVICE}:{}", action.as_str())));
        &NAMES[self as usize]
    }

    pub(super) fn scope(self) -> Scope {
        self.scope_and_category().0
    }

    pub(crate) fn needs_topic(self) -> bool {
        self.scope() != Scope::Account
    }

    /// Returns `true` if the action may appear in a topic's policy.
    pub(super) fn is_shared(self) -> bool {
        self.scope() == Scope::SharedTopic && self != Action::PublishBatch
    }

    fn scope_and_category(self) -> (Scope, Category) {
        use Action as A;
        use Category::{Messages, Read, Write};
        match self {
            A::Publish | A::PublishBatch => (Scope::SharedTopic, Messages),
            A::GetDataProtectionPolicy
            | A::GetTopicAttributes
            | A::ListSubscriptionsByTopic
            | A::ListTagsForResource => (Scope::SharedTopic, Read),
            A::AddPermission
            | A::DeleteTopic
            | A::PutDataProtectionPolicy
            | A::RemovePermission
            | A::SetTopicAttributes
            | A::Subscribe => (Scope::SharedTopic, Write),
            A::CreateTopic | A::TagResource | A::UntagResource => (Scope::Topic, Write),
            A::GetSubscriptionAttributes => (Scope::Subscription, Read),
            A::ConfirmSubscription | A::SetSubscriptionAttributes | A::Unsubscribe => {
                (Scope::Subscription, Write)
            }
            A::CheckIfPhoneNumberIsOptedOut
            | A::GetEndpointAttributes
            | A::GetPlatformApplicationAttributes
            | A::GetSMSAttributes
            | A::ListEndpointsByPlatformApplication
            | A::ListOriginationNumbers
            | A::ListPhoneNumbersOptedOut
            | A::ListPlatformApplications
            | A::ListSMSSandboxPhoneNumbers
            | A::ListSubscriptions
            | A::ListTopics => (Scope::Account, Read),
            A::CreatePlatformApplication
            | A::CreatePlatformEndpoint
            | A::SetEndpointAttributes
            | A::SetPlatformApplicationAttributes => (Scope::Account, Write),
        }
    }
}
