//! Test fixtures for audit events.

use squorum_policy::{Identity, Principal};

use crate::{Detail, Event, NodeLabel, UserIdentity};

pub(crate) fn node() -> NodeLabel {
    NodeLabel {
        name: "node1".to_owned(),
        id: "5".to_owned(),
    }
}

pub(crate) fn user() -> Principal {
    let identity = Identity::User {
        name: "alice".to_owned(),
        arn: "arn:aws:iam::123456789012:user/team/alice".to_owned(),
        id: "AIDAEXAMPLE".to_owned(),
    };
    Principal::without_policies("123456789012".to_owned(), identity)
}

/// Returns the event for a successful read-only request.
pub(crate) fn event<'a>(request_id: &'a str, identity: UserIdentity<'a>) -> Event<'a> {
    Event {
        time_ms: 1_767_323_045_678,
        event_id: "0b6f5b3a-7a42-4f0e-8c59-0f7f3a3c8a11",
        request_id,
        service: "sqs",
        action: "ListQueues",
        region: "us-east-1",
        source_address: Some([192, 0, 2, 7].into()),
        endpoint: None,
        user_agent: None,
        identity,
        parameters: None,
        response: None,
        error: None,
        decided_by: None,
        resources: &[],
        account: "123456789012",
        is_read_only: true,
        is_data: false,
        detail: Detail::Full,
    }
}
