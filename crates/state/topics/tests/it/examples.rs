//! Tests for edge cases that the randomly generated policies do not cover.

use serde_json::{Value, json};
use squorum_topics::{FilterPolicy, Filterable};

fn is_match(policy: &Value, body: &str) -> bool {
    let policy = FilterPolicy::parse(&policy.to_string()).unwrap().unwrap();
    policy.matches(&Filterable::from_body(body.as_bytes()))
}

#[test]
fn the_last_duplicate_key_wins() {
    let policy = json!({"a": [1]});
    assert!(is_match(&policy, r#"{"a": 2, "\u0061": 1}"#));
    assert!(!is_match(&policy, r#"{"a": 1, "a": 2}"#));
    assert!(is_match(
        &json!({"a": [{"exists": false}]}),
        r#"{"a": 1, "a": null}"#
    ));
}

#[test]
fn ranges_include_their_ends_and_nothing_else() {
    for (matcher, inside, outside) in [
        (json!(0), "-0.0", "5e-324"),
        (json!({"numeric": [">", 0]}), "1e999", "-0"),
        (json!({"numeric": ["<", 0]}), "-5e-324", "0"),
        (json!("a"), r#""a""#, r#""a\u0000""#),
        (json!({"prefix": "a"}), r#""a\udbff\udfff""#, r#""b""#),
        (
            json!({"suffix": {"equals-ignore-case": "É"}}),
            r#""café""#,
            r#""cafĩ""#,
        ),
        (
            json!({"cidr": "0.0.0.0/0"}),
            r#""255.255.255.255""#,
            r#""::1""#,
        ),
        (
            json!({"cidr": "::/0"}),
            r#""ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff""#,
            r#""0.0.0.1""#,
        ),
    ] {
        let is_match = |value| is_match(&json!({"a": [matcher]}), &format!(r#"{{"a": {value}}}"#));
        assert!(is_match(inside) && !is_match(outside), "{matcher}");
    }
}

#[test]
fn each_list_of_anything_but_is_checked_separately() {
    let lists = (0..150).map(|own| json!({"anything-but": [-1, if own == 149 { -3 } else { -2 }]}));
    let policy = json!({"a": Value::from_iter(lists)});
    assert!(!is_match(&policy, r#"{"a": -1}"#));
    assert!(is_match(&policy, r#"{"a": -2}"#));
}

#[test]
fn a_thousand_values_are_compared_with_a_long_one() {
    let values = Value::from_iter((0..1_000).map(|number| format!("É{number}")));
    let policy = json!({"a": [{"anything-but": {"equals-ignore-case": values}}]});
    assert!(is_match(
        &policy,
        &json!({"a": "É".repeat(125_000)}).to_string()
    ));
    assert!(!is_match(&policy, r#"{"a": "é999"}"#));
}

#[test]
fn a_stored_policy_may_have_more_tokens_than_a_new_one() {
    let text = format!(r#"{{{}"a": [1]}}"#, r#""a": [2], "#.repeat(2_000));
    assert!(FilterPolicy::parse(&text).is_err());
    let policy = FilterPolicy::parse_stored(&text).unwrap().unwrap();
    assert!(policy.matches(&Filterable::from_body(br#"{"a": 1}"#)));
}
