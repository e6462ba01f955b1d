#![allow(clippy::unwrap_used)]

use serde_json::{Value, json};
use squorum_pipeline::Operation as _;
use squorum_proto::schedule::{Definition, Failure, Schedule, Target};
use squorum_schedules::{GroupArn, Run, ScheduleArn};
use squorum_types::Timestamp;

use super::message::{self, Message};
use super::{Action, Operation, Route, SchedulerError, definition};

const QUEUE: &str = "arn:aws:sqs:us-east-1:000000000000:jobs";
const TOPIC: &str = "arn:aws:sns:us-east-1:000000000000:events";
const ROLE: &str = "arn:aws:iam::000000000000:role/scheduler";
const SEND: &str = "arn:aws:scheduler:::aws-sdk:sqs:sendMessage";
const PUBLISH: &str = "arn:aws:scheduler:::aws-sdk:sns:publish";

fn route(method: &str, uri: &str) -> Option<Route> {
    let request = http::Request::builder().method(method).uri(uri);
    Route::resolve(&request.body(()).unwrap().into_parts().0).ok()
}

fn decode(method: &str, uri: &str, body: &Value) -> Result<Value, SchedulerError> {
    let body = body.to_string().into();
    Operation::new(route(method, uri).unwrap(), &body, "").decode()
}

fn arn() -> ScheduleArn {
    let group = GroupArn::default_in(Default::default(), Default::default());
    group.schedule("daily").unwrap()
}

/// Reads a minimal request, after adding `members` to it and `target` to its target.
fn define(members: &Value, target: &Value) -> Result<Definition, SchedulerError> {
    let mut body = json!({
        "ScheduleExpression": "rate(1 day)",
        "FlexibleTimeWindow": {"Mode": "OFF"},
        "Target": {"Arn": QUEUE, "RoleArn": ROLE},
    });
    for (name, value) in target.as_object().unwrap() {
        body["Target"][name] = value.clone();
    }
    for (name, value) in members.as_object().unwrap() {
        body[name] = value.clone();
    }
    definition::read(
        &decode("POST", "/schedules/daily", &body)?,
        &arn(),
        Timestamp(0),
    )
}

fn run<'a>(arn: &'a ScheduleArn, target: &'a Target) -> Run<'a> {
    Run {
        arn,
        target,
        base_url: "",
        scheduled_at_ms: 0,
        execution_id: "execution".to_owned(),
        attempt: 1,
    }
}

#[test]
fn every_action_has_a_route() {
    let routes = [
        ("POST", "/schedules/a"),
        ("GET", "/schedules/a?groupName=b"),
        ("PUT", "/schedules/a"),
        ("DELETE", "/schedules/a"),
        ("GET", "/schedules"),
        ("POST", "/schedule-groups/a"),
        ("GET", "/schedule-groups/a"),
        ("DELETE", "/schedule-groups/a"),
        ("GET", "/schedule-groups/"),
        ("GET", "/tags/a"),
        ("POST", "/tags/a"),
        ("DELETE", "/tags/a"),
    ];
    assert_eq!(
        routes.map(|(method, uri)| route(method, uri).unwrap().action),
        Action::ALL
    );
    assert!(
        Action::ALL
            .iter()
            .enumerate()
            .all(|(index, it)| *it as usize == index)
    );
    assert!(route("PUT", "/schedule-groups/a").is_none());
    assert!(route("GET", "/schedules/a/../b").is_none());
}

#[test]
fn members_come_from_the_path_and_the_query() {
    let get = |uri| {
        decode(
            "GET",
            uri,
            &json!({"Name": "ignored", "GroupName": "ignored"}),
        )
    };
    assert_eq!(get("/schedules/a").unwrap(), json!({"Name": "a"}));
    let list = get("/schedules?ScheduleGroup=b&MaxResults=5").unwrap();
    assert_eq!(list, json!({"GroupName": "b", "MaxResults": 5}));
    let untag = decode("DELETE", "/tags/a%2Fb?TagKeys=c&TagKeys=d%20e", &json!({}));
    assert_eq!(
        untag.unwrap(),
        json!({"ResourceArn": "a/b", "TagKeys": ["c", "d e"]})
    );
    for uri in [
        "/schedules/a%20b",
        "/schedules?MaxResults=101",
        "/schedules?State=ON",
    ] {
        assert_eq!(get(uri).unwrap_err().response().status, 400, "{uri}");
    }
}

#[test]
fn omitted_members_are_read_back_as_their_defaults() {
    let definition = define(&json!({"StartDate": 1.5}), &json!({})).ok();
    let read = definition::render(
        &arn(),
        Schedule {
            definition,
            ..Schedule::default()
        },
    );
    let retries = json!({"MaximumEventAgeInSeconds": 86_400, "MaximumRetryAttempts": 185});
    assert_eq!(
        read["Target"],
        json!({"Arn": QUEUE, "RoleArn": ROLE, "RetryPolicy": retries})
    );
    assert_eq!(read["ScheduleExpressionTimezone"], "UTC");
    assert_eq!(read["ActionAfterCompletion"], "NONE");
    assert_eq!(read["State"], "ENABLED");
    assert_eq!(read["StartDate"], 1.5);
}

#[test]
fn invalid_definitions_are_rejected_with_a_reason() {
    let (fifo_queue, fifo_topic) = (format!("{QUEUE}.fifo"), format!("{TOPIC}.fifo"));
    let publish = |topic: &str| json!({"TopicArn": topic, "Message": ""}).to_string();
    let schedules = [
        (json!({"KmsKeyArn": "arn"}), "master key"),
        (json!({"Target": null}), "'target'"),
        (json!({"EndDate": -1}), "'endDate'"),
        (
            json!({"FlexibleTimeWindow": {"Mode": "FLEXIBLE"}}),
            "is required",
        ),
    ];
    let targets = [
        (json!({"RoleArn": "role"}), "'target.roleArn'"),
        (json!({"Input": {}}), "must be a string"),
        (json!({"Input": "é".repeat(131_073)}), "256 KB"),
        (json!({"Input": "\u{1}"}), "not valid for the target"),
        (json!({"RetryPolicy": {"MaximumRetryAttempts": 186}}), "185"),
        (json!({"EcsParameters": {}}), "EcsParameters"),
        (
            json!({"DeadLetterConfig": {"Arn": fifo_queue}}),
            "standard queue",
        ),
        (json!({"Arn": fifo_queue}), "MessageGroupId"),
        (json!({"Arn": fifo_topic}), "FIFO topic"),
        (
            json!({"Arn": "arn:aws:lambda:us-east-1:000000000000:function:f"}),
            "event source mapping",
        ),
        (json!({"Arn": SEND}), "QueueUrl"),
        (
            json!({"Arn": PUBLISH, "Input": publish(&fifo_topic)}),
            "FIFO topic",
        ),
        (
            json!({"Arn": PUBLISH, "Input": publish(TOPIC)}),
            "Empty message",
        ),
    ];
    let schedules = schedules.map(|(members, reason)| (define(&members, &json!({})), reason));
    let targets = targets.map(|(target, reason)| (define(&json!({}), &target), reason));
    for (result, reason) in schedules.into_iter().chain(targets) {
        let error = result.unwrap_err();
        assert!(error.to_string().contains(reason), "{error}");
        assert_eq!(error.response().error_type, Some("ValidationException"));
    }
}

#[test]
fn the_input_is_never_audited() {
    let input = json!({"TopicArn": TOPIC, "Message": "a", "MessageAttributes": "private"});
    let target = json!({"Arn": PUBLISH, "Input": input.to_string()});
    let error = define(&json!({}), &target).unwrap_err();
    assert!(error.to_string().contains("private"));
    assert!(!error.response().error.unwrap().1.contains("private"));
    let body = Default::default();
    let operation = Operation::new(route("POST", "/schedules/a").unwrap(), &body, "");
    let parameters = operation.parameters(&json!({"Target": target})).unwrap();
    assert!(!parameters.to_string().contains("private"));
}

#[test]
fn a_fifo_queue_deduplicates_by_execution_unless_the_input_has_an_id() {
    for (id, expected) in [(None, "execution"), (Some("own"), "own")] {
        let input = json!({
            "QueueUrl": "http://localhost/000000000000/jobs.fifo", "MessageBody": "a",
            "MessageGroupId": "g", "MessageDeduplicationId": id,
        });
        let target = Target {
            arn: SEND.to_owned(),
            input: Some(input.to_string()),
            ..Target::default()
        };
        let Ok(Message::Send(_, entry)) = Message::of(&run(&arn(), &target)) else {
            panic!("the message should be valid");
        };
        assert_eq!(entry.deduplication_id, expected);
    }
}

#[test]
fn a_dead_letter_fits_the_smallest_queue() {
    let failure = Failure {
        code: "AccessDenied".to_owned(),
        message: "€\u{0}".repeat(500),
    };
    for input in [String::new(), "\u{0}é".repeat(10_000)] {
        let target = Target {
            arn: TOPIC.to_owned() + &"a".repeat(250),
            input: Some(input),
            ..Target::default()
        };
        let entry = message::dead_letter(&run(&arn(), &target), &failure, 1_024).unwrap();
        assert!(entry.size_bytes <= 1_024 && !entry.body.is_empty());
    }
}
