//! The body of the fuzz target in `fuzz/`. A unit test also runs it on the saved corpus.

#![allow(clippy::expect_used, reason = "this module is used only in tests")]

use serde::de::IgnoredAny;
use serde_json::Value;
use squorum_types::{AccountId, Permission, QueueArn};

use crate::policy::{with_statement, without_statement};

const LABEL: &str = "new";
/// The maximum nesting depth that the JSON parser accepts. Our policy scanner can accept more
/// deeply nested documents, because it parses each value separately.
const READER_DEPTH_MAX: usize = 127;

/// Adds a statement to a policy document and removes it again. Returns `true` if the input was a
/// policy that could be extended.
///
/// # Panics
///
/// Panics if any other part of the policy changes.
pub fn policy(input: &[u8]) -> bool {
    let Ok(text) = std::str::from_utf8(input) else {
        return false;
    };
    let queue = QueueArn::parse("arn:aws:sqs:us-east-1:000000000000:orders");
    let permission = Permission {
        label: LABEL.to_owned(),
        accounts: vec![AccountId::default()],
        actions: vec!["SendMessage".to_owned()],
    };
    let added = with_statement(Some(text), &queue.expect("the ARN is valid"), &permission);
    let Ok(added) = added else {
        return false;
    };
    let brackets = text.matches(['[', '{']).count();
    let is_json = serde_json::from_str::<IgnoredAny>(text).is_ok();
    assert!(
        is_json || brackets > READER_DEPTH_MAX,
        "{text} is not valid JSON"
    );
    // Skip policies that contain invalid numbers or strings, because validation rejects them before
    // they are stored.
    let Ok(before) = serde_json::from_str(text) else {
        return false;
    };
    let before = split_statements(before);
    let mut after = split_statements(read(&added));
    let new = after.0.pop().expect("the policy has a statement");
    assert_eq!(new["Sid"], LABEL, "{text}");
    assert_eq!(after, before, "{text}");

    let removed = without_statement(Some(&added), LABEL).expect("the label was just added");
    match removed {
        Some(removed) => assert_eq!(split_statements(read(&removed)), before, "{text}"),
        None => assert!(before.0.is_empty(), "{text}"),
    }
    true
}

fn read(policy: &str) -> Value {
    serde_json::from_str(policy).expect("JSON")
}

/// Splits a policy into its statements and its remaining fields.
fn split_statements(mut policy: Value) -> (Vec<Value>, Value) {
    let members = policy.as_object_mut().expect("the policy is a JSON object");
    let statements = match members.remove("Statement") {
        None => Vec::new(),
        Some(Value::Array(statements)) => statements,
        Some(statement) => vec![statement],
    };
    (statements, policy)
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use std::path::Path;

    #[test]
    fn corpus_policies_round_trip() {
        let corpus = Path::new(env!("CARGO_MANIFEST_DIR")).join("fuzz/corpus/policy_document");
        let mut extended = 0;
        for file in std::fs::read_dir(&corpus).unwrap() {
            let input = std::fs::read(file.unwrap().path()).unwrap();
            extended += u64::from(super::policy(&input));
        }
        assert!(extended > 10, "only {extended} policies could be extended");
    }
}
