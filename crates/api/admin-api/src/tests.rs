//! Checks that renamed fields and values stay compatible with released versions.
#![allow(clippy::unwrap_used)]

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use crate::access::{AccessReport, AccessStep};
use crate::keys::MemberKeys;
use crate::messages::MessagesPage;
use crate::policy::Explanation;
use crate::queues::{QueueList, QueueSummary};
use crate::topics::{SubscriptionDetails, TopicSummary};

/// Parses a response from version 0.2.0 and serializes it again. The output must contain all of
/// the original fields, as well as the fields in `added`.
fn assert_compatible<T: Serialize + DeserializeOwned>(released: Value, added: Value) {
    let parsed: T = serde_json::from_value(released.clone()).unwrap();
    let written = serde_json::to_value(parsed).unwrap();
    for fields in [released, added] {
        for (name, value) in fields.as_object().unwrap() {
            assert_eq!(written.get(name), Some(value), "{name} in {written}");
        }
    }
    serde_json::from_value::<T>(written).unwrap();
}

#[test]
fn queue_and_topic_responses_have_both_names() {
    let activity = json!({"messages_last_minute": 0, "last": null});
    assert_compatible::<QueueSummary>(
        json!({"name": "jobs", "account": "a", "region": "r", "trouble": "backlog",
            "visible": 1, "in_flight": 0, "delayed": 0, "oldest_age_seconds": 70,
            "sent": activity, "received": activity, "deleted": activity,
            "dead_letters_last_hour": 0, "dead_letter_queue": null, "takes_dead_letters": true}),
        json!({"problems": [], "is_dead_letter_queue": true}),
    );
    assert_compatible::<QueueList>(
        json!({"queues": [], "queue_count": 2, "troubled_count": 1, "silent_nodes": ["b2"]}),
        json!({"problem_count": 1, "unreachable_nodes": ["b2"]}),
    );
    assert_compatible::<MessagesPage>(
        json!({"messages": [], "next_token": null, "looked_at": 5}),
        json!({"scanned": 5}),
    );
    assert_compatible::<TopicSummary>(
        json!({"arn": "t", "subscriptions": 2, "troubled": 1}),
        json!({"failing_subscriptions": 1}),
    );
    assert_compatible::<SubscriptionDetails>(
        json!({"arn": "s", "queue": "q", "raw": true, "trouble": null}),
        json!({"problem": null}),
    );
}

#[test]
fn security_responses_have_both_names() {
    assert_compatible::<MemberKeys>(
        json!({"node": "a1", "name": "node1", "master_keys": [], "can_open": true}),
        json!({"can_decrypt": true}),
    );
    assert_compatible::<Explanation>(
        json!({"verdict": "denied", "principal": "p", "action": "a", "resource": "r",
            "refusal": "no", "missing_keys": [], "unused_keys": [], "access": "closed"}),
        json!({"decision": "denied", "denial_message": "no", "authentication": "enabled"}),
    );
    assert_compatible::<AccessReport>(
        json!({"access": "open", "refusals": [], "open_policies": [],
            "conditional_policies": [], "silent_nodes": []}),
        json!({"authentication": "disabled", "denials": [], "public_policies": []}),
    );
}

#[test]
fn the_enable_step_is_sent_under_its_released_name() {
    for step in ["enable", "close"] {
        let parsed: AccessStep = serde_json::from_value(json!({"step": step})).unwrap();
        assert_eq!(json!(parsed), json!({"step": "close"}));
    }
}
