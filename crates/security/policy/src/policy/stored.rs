use super::{MEMBERS, Policy, PolicyKind, Statement, read_version};
use crate::json::{Json, ObjectFields};

impl Policy {
    /// Parses a stored queue policy that may be invalid. Versions that did not enforce policies
    /// accepted any JSON object.
    ///
    /// An invalid statement never allows anything. If it may have been intended as a `Deny`, it
    /// denies all actions to everyone except the root user of the account that owns the queue. A
    /// document that is not valid JSON is treated the same way.
    ///
    /// Failing closed is safer, because operators notice a queue that rejects too many requests,
    /// but not one that accepts too many. The root user can always replace the policy.
    pub fn parse_stored(text: &str) -> Policy {
        let denies_all = || Policy {
            statements: vec![Statement::denies_all_but_root()],
        };
        let Ok(json) = Json::parse(text) else {
            return denies_all();
        };
        let Json::Object(members) = &json else {
            return denies_all();
        };
        let mut statements = match json.members() {
            Ok(members) => read_statements(members),
            // The document has duplicate fields, so its meaning is ambiguous.
            Err(_) => vec![unreadable(&json)],
        };
        let others = members.iter();
        let others = others.filter(|(name, _)| !MEMBERS.contains(&name.as_str()));
        let others = others.filter(|member| says_deny(member));
        statements.extend(others.map(|_| Statement::denies_all_but_root()));
        Policy::new(statements)
    }
}

fn read_statements(members: ObjectFields<'_>) -> Vec<Statement> {
    // If the version is invalid, enable variables so that `Deny` statements that use them still
    // apply.
    let has_variables = read_version(members).unwrap_or(true);
    let statements = members.get("Statement").map(Json::one_or_more);
    let statements = statements.unwrap_or_default().iter().map(|json| {
        let read = Statement::parse(json, PolicyKind::Resource, has_variables);
        read.unwrap_or_else(|_| unreadable(json))
    });
    statements.collect()
}

/// Returns the replacement for a statement that cannot be parsed.
fn unreadable(json: &Json) -> Statement {
    match may_deny(json) {
        true => Statement::denies_all_but_root(),
        false => Statement::says_nothing(),
    }
}

/// Returns `true` if the value may have been intended as a `Deny` statement. That is the case if it
/// has an `Effect` other than `Allow`, or if it has no `Effect` but contains the word "deny".
///
/// The recursion is bounded by the parser's nesting limit.
fn may_deny(json: &Json) -> bool {
    match json {
        Json::Null | Json::Bare(_) => false,
        Json::Text(text) => has_word(text),
        Json::List(values) => values.iter().any(may_deny),
        Json::Object(members) => {
            let effects = members.iter();
            let effects = effects.filter(|(name, _)| name.eq_ignore_ascii_case("Effect"));
            let effects: Vec<&Json> = effects.map(|(_, effect)| effect).collect();
            match effects.is_empty() {
                true => members.iter().any(says_deny),
                false => !effects.into_iter().all(is_allow),
            }
        }
    }
}

fn says_deny((name, value): &(String, Json)) -> bool {
    has_word(name) || may_deny(value)
}

fn has_word(text: &str) -> bool {
    text.to_ascii_lowercase().contains("deny")
}

fn is_allow(effect: &Json) -> bool {
    matches!(effect, Json::Text(text) if text.eq_ignore_ascii_case("Allow"))
}
