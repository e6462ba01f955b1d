//! Tests for the cost limit of policy evaluation.

use serde_json::{Value, json};
use squorum_policy::{
    Budget, KeyValue, Keys, OverBudget, Policy, PolicyKind, Principal, Request, evaluate,
    evaluate_within,
};

/// A request context in which every condition key has the same value.
struct UniformKeys<'a>(KeyValue<'a>);

impl Keys for UniformKeys<'_> {
    fn value(&self, _: &str) -> Option<KeyValue<'_>> {
        Some(self.0.clone())
    }
}

/// Evaluates a request against a `Deny` statement with the given condition. Returns whether the
/// request was allowed and the number of steps spent.
fn evaluate_counting(
    operator: &str,
    values: Value,
    value: KeyValue<'_>,
) -> Result<(bool, usize), OverBudget> {
    let statement = |effect| json!({"Effect": effect, "Principal": "*", "Action": "*"});
    let mut deny = statement("Deny");
    deny["Condition"] = json!({operator: {"aws:UserAgent": values}});
    let document = json!({"Version": "2012-10-17", "Statement": [statement("Allow"), deny]});
    let policy = Policy::parse(&document.to_string(), PolicyKind::Resource).unwrap();
    let request = Request {
        principal: &Principal::anonymous(),
        action: "sqs:SendMessage",
        resource: "arn:aws:sqs:us-east-1:111122223333:jobs",
        resource_account: "111122223333",
        resource_policy: Some(&policy),
        keys: &UniformKeys(value),
    };
    let budget = Budget::default();
    let decision = evaluate_within(&request, &budget);
    assert!(decision.is_ok() || !evaluate(&request).is_allowed());
    Ok((decision?.is_allowed(), budget.spent()))
}

fn one(text: &str) -> KeyValue<'_> {
    KeyValue::One(text.into())
}

#[test]
fn a_pattern_with_one_star_reads_only_the_ends_of_a_value() {
    let pattern = format!("*{}x", "?".repeat(900));
    for (end, is_allowed) in [("x", false), ("y", true)] {
        let agent = "a".repeat(100_000) + end;
        let result =
            evaluate_counting("StringLike", json!([pattern, pattern]), one(&agent)).unwrap();
        assert!(result.0 == is_allowed && result.1 < 60_000, "{result:?}");
    }
}

#[test]
fn the_largest_queue_policy_is_decided_for_the_longest_header() {
    let agent = "a".repeat(128 * 1024);
    let long = json!([format!("*{}b*", "a?".repeat(3_900))]);
    for patterns in [long, json!(vec!["*a?b*"; 1_000])] {
        assert!(
            evaluate_counting("StringLike", patterns, one(&agent))
                .unwrap()
                .0
        );
    }
}

#[test]
fn a_match_is_found_in_any_batch() {
    for position in [0, 819, 820, 1_999] {
        let mut patterns = vec!["*a?b*"; 2_000];
        patterns[position] = "*a?c*";
        assert!(
            !evaluate_counting("StringLike", json!(patterns), one("xaacx"))
                .unwrap()
                .0
        );
    }
}

#[test]
fn variables_do_not_expand_beyond_the_value() {
    let (agent, pattern) = ("a".repeat(100_000), "${aws:UserAgent}".repeat(500));
    for operator in ["StringEquals", "StringLike", "StringEqualsIgnoreCase"] {
        let result = evaluate_counting(operator, json!(pattern), one(&agent)).unwrap();
        assert!(result.0 && result.1 < 1_000_000, "{operator}: {result:?}");
    }
}

#[test]
fn a_deny_that_cannot_be_evaluated_allows_nothing() {
    let agent = "a".repeat(100_000);
    let many = || KeyValue::Set(vec!["1".into(); 4_000]);
    for (operator, values, value) in [
        ("StringLike", json!("*${aws:UserAgent}*"), one(&agent)),
        ("ForAnyValue:StringEquals", json!(vec![0; 30_000]), many()),
        (
            "ForAnyValue:StringEqualsIgnoreCase",
            json!(vec![0; 30_000]),
            many(),
        ),
        ("ForAnyValue:NumericEquals", json!(vec![0; 30_000]), many()),
    ] {
        assert_eq!(
            evaluate_counting(operator, values, value),
            Err(OverBudget),
            "{operator}"
        );
    }
}
