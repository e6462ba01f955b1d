#![allow(clippy::unwrap_used)]

use proptest::prelude::*;
use serde_json::json;
use squorum_policy::{Identity, PolicyDecision, PolicyType, Principal, Reason};

use super::*;
use crate::testing::{event, node, user};
use crate::{AuditedDecision, Detail, EventError};

#[test]
fn events_use_the_cloudtrail_format() {
    let user = user();
    let decision = PolicyDecision::Denied(Reason {
        policy_type: PolicyType::Resource,
        policy: None,
        is_managed: false,
        sid: Some("DenySends".to_owned()),
        statement_index: 0,
    });
    let event = Event {
        action: "SendMessage",
        endpoint: Some("vpce-office"),
        user_agent: Some("Boto3/1.45.3"),
        parameters: Some(
            json!({"QueueUrl": "http://localhost:9324/123456789012/orders", "MessageBody": "x"}),
        ),
        error: Some(EventError {
            code: "AccessDenied",
            message: "no",
        }),
        decided_by: AuditedDecision::from_decision(&decision),
        resources: &[crate::Resource {
            arn: "arn:aws:sqs:us-east-1:123456789012:orders".to_owned(),
            account: "123456789012".to_owned(),
            resource_type: "AWS::SQS::Queue",
        }],
        is_read_only: false,
        is_data: true,
        ..event("af1b", UserIdentity::from_principal(&user, None))
    };
    let expected = concat!(
        r#"{"eventVersion":"1.09","userIdentity":{"type":"IAMUser","principalId":"AIDAEXAMPLE","#,
        r#""arn":"arn:aws:iam::123456789012:user/team/alice","accountId":"123456789012","userName":"alice"},"#,
        r#""eventTime":"2026-01-02T03:04:05Z","eventSource":"sqs.amazonaws.com","eventName":"SendMessage","#,
        r#""awsRegion":"us-east-1","sourceIPAddress":"192.0.2.7","userAgent":"Boto3/1.45.3","#,
        r#""errorCode":"AccessDenied","errorMessage":"no","#,
        r#""requestParameters":{"messageBody":"HIDDEN_DUE_TO_SECURITY_REASONS","#,
        r#""queueUrl":"http://localhost:9324/123456789012/orders"},"responseElements":null,"requestID":"af1b","#,
        r#""eventID":"0b6f5b3a-7a42-4f0e-8c59-0f7f3a3c8a11","readOnly":false,"#,
        r#""resources":[{"accountId":"123456789012","type":"AWS::SQS::Queue","#,
        r#""ARN":"arn:aws:sqs:us-east-1:123456789012:orders"}],"eventType":"AwsApiCall","managementEvent":false,"#,
        r#""recipientAccountId":"123456789012","eventCategory":"Data","vpcEndpointId":"vpce-office","#,
        r#""squorum":{"node":"node1","nodeId":"5","decidingPolicyType":"resource-based policy","#,
        r#""decidingStatement":"DenySends"}}"#,
        "\n"
    );
    assert_eq!(String::from_utf8(line(&event, &node())).unwrap(), expected);
}

#[test]
fn a_brief_event_is_small_even_if_every_field_is_large() {
    for character in ["x", "\"", "\u{1}", "\u{2028}", "😀"] {
        let text = character.repeat(2_000);
        let session = Identity::Session {
            arn: text.clone(),
            role_arn: text.clone(),
            role_id: text.clone(),
            session: text.clone(),
        };
        let mut principal = Principal::without_policies(text.clone(), session);
        (principal.token_issued_at_ms, principal.source_identity) = (Some(0), Some(text.clone()));
        let resource = crate::Resource {
            arn: text.clone(),
            account: text.clone(),
            resource_type: "AWS::Lambda::EventSourceMapping",
        };
        let map = Value::from_iter((0..40).map(|number| (format!("{number}{text}"), &*text)));
        let event = Event {
            service: &text,
            action: &text,
            region: &text,
            account: &text,
            user_agent: Some(&text),
            endpoint: Some(&text),
            error: Some(EventError {
                code: &text,
                message: &text,
            }),
            decided_by: Some(AuditedDecision {
                policy_type: PolicyType::Resource,
                policy: Some(&text),
                statement: Some(&text),
            }),
            resources: &vec![resource; 16],
            parameters: Some(map.clone()),
            response: Some(map),
            detail: Detail::Brief,
            ..event(&text, UserIdentity::from_principal(&principal, Some(&text)))
        };
        let node = NodeLabel {
            name: text.clone(),
            ..node()
        };
        let bytes = line(&event, &node).len();
        assert!(bytes <= 4096, "{character:?} gave {bytes} bytes");
    }
}

#[test]
fn padding_does_not_hide_the_policy_of_a_change() {
    let (user, policy) = (user(), "p".repeat(10_000));
    let event = Event {
        parameters: Some(json!({"Policy": policy, "TagKeys": vec!["k"; 100_000]})),
        ..event("af1b", UserIdentity::from_principal(&user, None))
    };
    let logged: Value = serde_json::from_slice(&line(&event, &node())).unwrap();
    assert_eq!(logged["requestParameters"]["policy"], policy);
    assert_eq!(logged["squorum"]["truncated"], true);
}

/// Generates strings that are close to the size limits and contain characters that could confuse a
/// terminal or a line-based parser.
fn text() -> impl Strategy<Value = String> {
    let character = prop_oneof![
        any::<char>(),
        Just('\n'),
        Just('"'),
        Just('\u{7f}'),
        Just('\u{85}'),
        Just('\u{9b}'),
        Just('\u{2028}'),
        Just('\u{202e}'),
    ];
    (character, any::<String>(), 0..4_000_usize)
        .prop_map(|(character, end, count)| character.to_string().repeat(count) + &end)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 100, failure_persistence: None, ..Default::default() })]

    #[test]
    fn any_event_is_a_single_line_of_json(
        texts in prop::collection::vec(text(), 8),
        name in text(),
    ) {
        let texts: Vec<&str> = texts.iter().map(String::as_str).collect();
        let principal = Principal::root(texts[0]);
        let event = Event {
            action: texts[1],
            region: texts[2],
            user_agent: Some(texts[3]),
            endpoint: Some(texts[4]),
            error: Some(EventError { code: texts[5], message: texts[6] }),
            parameters: Some(json!({ "PolicyDocument": texts[7], name: texts, "Policy": texts })),
            ..event(texts[0], UserIdentity::from_principal(&principal, Some(texts[1])))
        };
        let line = String::from_utf8(line(&event, &node())).unwrap();
        prop_assert!(line.len() <= Detail::Full.line_bytes_max());
        let text = line.strip_suffix('\n').unwrap();
        let is_special = |found: char| found.is_control() || "\u{2028}\u{2029}\u{202e}".contains(found);
        prop_assert!(!text.contains(is_special));
        let read: Value = serde_json::from_str(text).unwrap();
        // The logged value is either the original string or a prefix of it.
        let logged = read["userAgent"].as_str().unwrap();
        let beginning = logged.strip_suffix('…').unwrap_or(logged);
        prop_assert!(texts[3] == logged || texts[3].starts_with(beginning) && texts[3].len() > 150);
    }
}
