//! Validation of a queue's `Policy` attribute.
//!
//! This module only checks the size limits and the action names. It skips any part of the document
//! that does not look like a statement. If policies are being enforced, the policy is also fully
//! validated in a separate step.

use serde_json::Value;
use squorum_types::limits::{
    PERMISSION_ACCOUNTS_MAX, PERMISSION_ACTIONS_MAX, POLICY_BYTES_MAX, POLICY_CONDITIONS_MAX,
    POLICY_STATEMENTS_MAX,
};

use super::permission::UNKNOWN_ACTION;
use crate::sqs::error::ApiError;
use crate::sqs::generated::Action;

/// Validates a policy. Returns `None` if `text` is empty, which means that the queue has no policy.
pub(crate) fn parse_policy(text: &str) -> Result<Option<String>, ApiError> {
    if text.is_empty() {
        return Ok(None);
    }
    if text.len() > POLICY_BYTES_MAX {
        return Err(ApiError::PolicyTooLong);
    }
    let Ok(Value::Object(policy)) = serde_json::from_str(text) else {
        return Err(ApiError::AttributeValueInvalid { name: "Policy" });
    };
    let statements = one_or_more(policy.get("Statement"));
    let found = statements.len();
    if found > POLICY_STATEMENTS_MAX {
        return Err(ApiError::PolicyStatements { found });
    }
    statements.iter().try_for_each(check_statement)?;
    Ok(Some(text.to_owned()))
}

fn check_statement(statement: &Value) -> Result<(), ApiError> {
    let actions = one_or_more(statement.get("Action"));
    let within = |what| one_or_more_within(statement.get(what));
    let found = within("Principal");
    if found > PERMISSION_ACCOUNTS_MAX {
        return Err(ApiError::PolicyPrincipals { found });
    }
    let counts = [
        (actions.len(), "actions", PERMISSION_ACTIONS_MAX),
        (within("Condition"), "conditions", POLICY_CONDITIONS_MAX),
    ];
    for (found, what, allowed) in counts {
        if found > allowed {
            return Err(ApiError::PolicyStatementTooLarge {
                found,
                what,
                allowed,
            });
        }
    }
    let mut actions = actions.iter().filter_map(Value::as_str);
    match actions.find(|action| !is_action(action)) {
        Some(action) => Err(ApiError::invalid(action, "ActionName", UNKNOWN_ACTION)),
        None => Ok(()),
    }
}

/// Returns `true` if `text` is allowed in the `Action` element of a statement. It must be either a
/// wildcard pattern or the name of an SQS action other than a batch action. Case is ignored.
fn is_action(text: &str) -> bool {
    if text.contains('*') {
        return true;
    }
    let Some((service, name)) = text.split_once(':') else {
        return false;
    };
    let mut actions = Action::ALL.iter().filter(|action| !action.is_batch());
    service.eq_ignore_ascii_case("sqs")
        && actions.any(|action| name.eq_ignore_ascii_case(action.as_str()))
}

/// Returns the elements of a list, treating any other value as a list of one element.
fn one_or_more(value: Option<&Value>) -> &[Value] {
    match value {
        None => &[],
        Some(Value::Array(values)) => values,
        Some(value) => std::slice::from_ref(value),
    }
}

/// Counts the values in a policy element such as `Principal` or `Condition`. For `Principal`, the
/// result is the total number of accounts and services. For `Condition`, it is the total number of
/// condition keys across all operators.
fn one_or_more_within(value: Option<&Value>) -> usize {
    let count = |value: &Value| match value {
        Value::Object(keys) => keys.len(),
        value => one_or_more(Some(value)).len(),
    };
    match value {
        Some(Value::Object(members)) => members.values().map(count).sum(),
        value => one_or_more(value).len(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn rejection(policy: &Value) -> Option<String> {
        let parsed = parse_policy(&policy.to_string());
        parsed.err().map(|error| error.to_string())
    }

    fn actions(count: usize) -> Vec<String> {
        vec!["SQS:sendmessage".to_owned(); count]
    }

    fn numbered(count: usize) -> Vec<String> {
        (0..count).map(|number| format!("{number}")).collect()
    }

    #[test]
    fn statements_have_limits() {
        let keys = |count| numbered(count).into_iter().map(|key| (key, json!("v")));
        let operator = |count| Value::Object(keys(count).collect());
        let statement = |count, accounts: usize, conditions: usize| {
            json!({"Statement": {
                "Action": actions(count),
                "Principal": {"AWS": numbered(accounts - 1), "Service": "sns.amazonaws.com"},
                "Condition": {"ArnLike": operator(conditions - 1), "Bool": operator(1)},
            }})
        };
        let too_many = |found, what, allowed| {
            Some(format!(
                "{found} {what} were found in a statement from the submitted policy, max allowed is {allowed}"
            ))
        };
        assert_eq!(rejection(&statement(7, 50, 10)), None);
        let eight = rejection(&statement(8, 50, 10));
        assert_eq!(eight, too_many(8, "actions", 7));
        let conditions = rejection(&statement(7, 50, 11));
        assert_eq!(conditions, too_many(11, "conditions", 10));
    }

    #[test]
    fn single_values_do_not_need_a_list() {
        for policy in [
            json!({}),
            json!({"Statement": vec![json!({}); 20]}),
            json!({"Statement": {"Action": "sqs:*", "Principal": "*", "Condition": {}}}),
            json!({"Statement": "odd"}),
        ] {
            assert_eq!(rejection(&policy), None, "{policy}");
        }
        let statements = "21 statements were found in the submitted policy, max allowed is 20";
        let rejected = rejection(&json!({"Statement": vec![json!({}); 21]}));
        assert_eq!(rejected.as_deref(), Some(statements));
    }
}
