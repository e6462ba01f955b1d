//! Adds and removes statements in a queue policy.
//!
//! The rest of the text is left untouched. This preserves the owner's formatting and guarantees
//! that every replica and every version produces the same bytes.

mod document;
#[cfg(test)]
mod tests;

use squorum_types::limits::{POLICY_BYTES_MAX, POLICY_STATEMENTS_MAX};
use squorum_types::{Permission, PermissionError, QueueArn};

use self::document::Document;

/// Returns `policy` with a statement for `permission` appended. If there is no policy yet, creates
/// one in the format that AWS uses.
pub(crate) fn with_statement(
    policy: Option<&str>,
    queue: &QueueArn,
    permission: &Permission,
) -> Result<String, PermissionError> {
    let statement = statement(queue, permission);
    let text = match policy {
        None => format!(
            r#"{{"Version":"2008-10-17","Id":"{queue}/SQSDefaultPolicy","Statement":[{statement}]}}"#
        ),
        Some(text) => {
            let document = Document::parse(text).ok_or(PermissionError::PolicyUnreadable)?;
            let labels = document.statements.iter().map(|statement| &statement.label);
            if labels.flatten().any(|label| *label == permission.label) {
                return Err(PermissionError::LabelExists);
            }
            let kept = document.statements.iter().map(|statement| statement.text);
            let statements: Vec<&str> = kept.chain([statement.as_str()]).collect();
            let found = statements.len();
            if found > POLICY_STATEMENTS_MAX {
                return Err(PermissionError::TooManyStatements { found });
            }
            document.with_statements(&statements)
        }
    };
    match text.len() <= POLICY_BYTES_MAX {
        true => Ok(text),
        false => Err(PermissionError::PolicyTooLong),
    }
}

/// Returns `policy` without the statement whose `Sid` is `label`, or `None` if no statements
/// remain.
pub(crate) fn without_statement(
    policy: Option<&str>,
    label: &str,
) -> Result<Option<String>, PermissionError> {
    let text = policy.ok_or(PermissionError::LabelMissing)?;
    let document = Document::parse(text).ok_or(PermissionError::PolicyUnreadable)?;
    let others = document.statements.iter();
    let others = others.filter(|statement| statement.label.as_deref() != Some(label));
    let others: Vec<&str> = others.map(|statement| statement.text).collect();
    if others.len() == document.statements.len() {
        return Err(PermissionError::LabelMissing);
    }
    Ok((!others.is_empty()).then(|| document.with_statements(&others)))
}

/// Formats a permission as a JSON statement. Its fields have been validated and need no escaping.
fn statement(queue: &QueueArn, permission: &Permission) -> String {
    let Permission {
        label,
        accounts,
        actions,
    } = permission;
    let partition = queue.region.partition();
    let accounts = accounts.iter();
    let accounts = accounts.map(|account| format!(r#""arn:{partition}:iam::{account}:root""#));
    let accounts = one_or_list(accounts);
    let actions = one_or_list(actions.iter().map(|action| format!(r#""SQS:{action}""#)));
    format!(
        r#"{{"Sid":"{label}","Effect":"Allow","Principal":{{"AWS":{accounts}}},"Action":{actions},"Resource":"{queue}"}}"#
    )
}

/// Formats the values as a JSON array. A single value is written without the brackets, to match
/// AWS.
fn one_or_list(values: impl Iterator<Item = String>) -> String {
    let mut values: Vec<String> = values.collect();
    match values.len() {
        1 => values.remove(0),
        _ => format!("[{}]", values.join(",")),
    }
}
