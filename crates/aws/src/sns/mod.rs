//! Amazon SNS: topics that fan out to queues.
//!
//! ```text
//! call         one request: who makes it, which topic it means, whether he may
//!    │
//! actions      one file for the actions on one subject
//!    │
//! delivery     which queues get a message
//! catalog      topics with their policies and filters, parsed
//! signing      the cluster's key
//! figures      what became of messages
//!    │
//! validation   the rules, without effects
//! error, xml   responses, in AWS's words and form
//! generated    members of requests, made from AWS's model
//! ```

mod actions;
mod call;
mod catalog;
mod delivery;
mod error;
mod figures;
mod generated;
mod signing;
mod topic;
mod validation;
mod xml;

use std::sync::LazyLock;

pub(crate) use self::call::Call;
use self::catalog::Catalog;
use self::figures::TopicFigures;
pub use self::figures::{TopicCounters, TopicCounts};
pub(crate) use self::generated::Action;
use self::signing::Signing;

/// As signatures are scoped.
pub(crate) const SERVICE: &str = "sns";
pub(crate) const VERSION: &str = "2010-03-31";

/// What a node keeps from one request to the next.
#[derive(Debug, Default)]
pub(crate) struct Sns {
    catalog: Catalog,
    signing: Signing,
    pub(crate) figures: TopicFigures,
}

/// Whether messages carry this action as a link, which has neither version nor signature.
pub(crate) fn is_link(action: &str) -> bool {
    matches!(
        Action::parse(action),
        Some(Action::ConfirmSubscription | Action::Unsubscribe)
    )
}

impl Action {
    /// As policies and metrics name it: `sns:Publish`.
    pub(crate) fn qualified(self) -> &'static str {
        static NAMES: LazyLock<[String; Action::ALL.len()]> =
            LazyLock::new(|| Action::ALL.map(|action| format!("{SERVICE}:{}", action.as_str())));
        &NAMES[self as usize]
    }

    /// Whether a topic's policy can name it.
    fn is_shared(self) -> bool {
        use Action as A;
        matches!(
            self,
            A::AddPermission
                | A::DeleteTopic
                | A::GetDataProtectionPolicy
                | A::GetTopicAttributes
                | A::ListSubscriptionsByTopic
                | A::ListTagsForResource
                | A::Publish
                | A::PutDataProtectionPolicy
                | A::RemovePermission
                | A::SetTopicAttributes
                | A::Subscribe
        )
    }
}
