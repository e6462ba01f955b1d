use super::{ELEMENTS, Policy, PolicyKind, Statement, read_version};
use crate::json::{Json, ObjectFields};

impl Policy {
    /// Parses a queue policy that has already been stored. The policy may be invalid, because older
    /// versions of Squorum did not enforce policies and accepted any JSON object.
    ///
    /// An invalid statement never allows anything. If the statement may have been intended as a
    /// `Deny`, it denies all actions to everyone except the root user of the account that owns the
    /// queue. A document that is not valid JSON has the same effect.
    ///
    /// It is safer to deny too much than too little. Operators will notice if a queue rejects
    /// legitimate requests, but they are unlikely to notice if it accepts requests that it should
    /// deny. The root user can always replace the policy.
    pub fn parse_stored(text: &str) -> Policy {
        let denies_all = || Policy {
            statements: vec![Statement::deny_all_except_root()],
        };
        let Ok(json) = Json::parse(text) else {
            return denies_all();
        };
        let Json::Object(fields) = &json else {
            return denies_all();
        };
        let mut statements = match json.fields() {
            Ok(fields) => read_statements(fields),
            // Duplicate fields make the document ambiguous, so treat the whole document as a single
            // invalid statement.
            Err(_) => vec![replace_invalid(&json)],
        };
        let others = fields.iter();
        let others = others.filter(|(name, _)| !ELEMENTS.contains(&name.as_str()));
        let others = others.filter(|field| field_may_deny(field));
        statements.extend(others.map(|_| Statement::deny_all_except_root()));
        Policy::new(statements)
    }
}

fn read_statements(fields: ObjectFields<'_>) -> Vec<Statement> {
    // If the `Version` element is invalid, assume that policy variables are supported. Otherwise, a
    // `Deny` statement that uses a variable might not be enforced.
    let has_variables = read_version(fields).unwrap_or(true);
    let statements = fields.get("Statement").map(Json::one_or_more);
    let statements = statements.unwrap_or_default().iter().map(|json| {
        let read = Statement::parse(json, PolicyKind::Resource, has_variables);
        read.unwrap_or_else(|_| replace_invalid(json))
    });
    statements.collect()
}

/// Returns the replacement for a statement that cannot be parsed.
fn replace_invalid(json: &Json) -> Statement {
    match may_deny(json) {
        true => Statement::deny_all_except_root(),
        false => Statement::no_op(),
    }
}

/// Returns `true` if the value may have been intended as a `Deny` statement. That is the case if it
/// has an `Effect` other than `Allow`, or if it has no `Effect` but contains the word "deny".
///
/// The recursion is bounded by the parser's nesting limit.
fn may_deny(json: &Json) -> bool {
    match json {
        Json::Null | Json::Literal(_) => false,
        Json::Text(text) => contains_deny(text),
        Json::List(values) => values.iter().any(may_deny),
        Json::Object(fields) => {
            let effects = fields.iter();
            let effects = effects.filter(|(name, _)| name.eq_ignore_ascii_case("Effect"));
            let effects: Vec<&Json> = effects.map(|(_, effect)| effect).collect();
            match effects.is_empty() {
                true => fields.iter().any(field_may_deny),
                false => !effects.into_iter().all(is_allow),
            }
        }
    }
}

fn field_may_deny((name, value): &(String, Json)) -> bool {
    contains_deny(name) || may_deny(value)
}

fn contains_deny(text: &str) -> bool {
    text.to_ascii_lowercase().contains("deny")
}

fn is_allow(effect: &Json) -> bool {
    matches!(effect, Json::Text(text) if text.eq_ignore_ascii_case("Allow"))
}
