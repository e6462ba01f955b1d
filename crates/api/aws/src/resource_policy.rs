//! Normalization of queue and topic policies.
//!
//! Policies are stored exactly as submitted, and are normalized when they are returned or compared.

use serde_json::Value;
use squorum_identities::named_principals::{aws_principals, one_or_more};
use squorum_types::{AccountId, Region};

/// Rewrites a policy the way AWS does before returning it: `Statement` becomes a list, and account
/// IDs in principals are expanded to root ARNs. If the policy needs neither change, its text is
/// returned as is.
pub(crate) fn normalized(text: String, region: &Region) -> String {
    let Ok(written) = serde_json::from_str::<Value>(&text) else {
        return text;
    };
    let mut document = written.clone();
    normalize(&mut document, region);
    if document == written {
        text
    } else {
        document.to_string()
    }
}

/// Returns `true` if two policies are the same apart from their notation and statement IDs.
pub(crate) fn are_equivalent(one: &str, other: &str, region: &Region) -> bool {
    let canonical = |text| {
        let mut document: Value = serde_json::from_str(text).ok()?;
        normalize(&mut document, region);
        for statement in one_or_more(document.get_mut("Statement")) {
            statement.as_object_mut()?.remove("Sid");
        }
        unwrap_single_elements(&mut document);
        Some(document)
    };
    one == other || canonical(one).is_some_and(|one| Some(one) == canonical(other))
}

fn normalize(document: &mut Value, region: &Region) {
    if let Some(statement) = document.get_mut("Statement").filter(|it| it.is_object()) {
        *statement = Value::Array(vec![statement.take()]);
    }
    for name in aws_principals(document) {
        if let Some(account) = AccountId::parse(name) {
            *name = account.root_arn(region);
        }
    }
}

/// Recursively replaces each single-element list with its element. The recursion depth is bounded
/// by the JSON parser's nesting limit.
fn unwrap_single_elements(value: &mut Value) {
    match value {
        Value::Array(elements) => {
            elements.iter_mut().for_each(unwrap_single_elements);
            if let [only] = &mut elements[..] {
                *value = only.take();
            }
        }
        Value::Object(members) => members.values_mut().for_each(unwrap_single_elements),
        _ => {}
    }
}
