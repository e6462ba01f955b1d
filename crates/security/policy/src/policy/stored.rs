use super::{MEMBERS, Policy, PolicyKind, Statement, read_version};
use crate::json::{Json, ObjectFields};

impl Policy {
    /// Reads the policy of a queue that was stored before policies were enforced, when any JSON object was taken.
    ///
    /// Statements that cannot be read allow nothing. One that says Deny, or may say so, denies everything to
    /// everybody but the root of the account that owns the queue: its author wanted to keep somebody out, nobody
    /// knows whom any more, and a queue that refuses too many is noticed and mended, while one that is open is
    /// not. The same holds for a text that is no JSON at all. Root can replace the policy.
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
            // Two members of one name: nobody can say which of them was meant.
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
    // With variables there is more that a Deny can say.
    let has_variables = read_version(members).unwrap_or(true);
    let statements = members.get("Statement").map(Json::one_or_more);
    let statements = statements.unwrap_or_default().iter().map(|json| {
        let read = Statement::parse(json, PolicyKind::Resource, has_variables);
        read.unwrap_or_else(|_| unreadable(json))
    });
    statements.collect()
}

/// What has to be made of a statement that cannot be read.
fn unreadable(json: &Json) -> Statement {
    match may_deny(json) {
        true => Statement::denies_all_but_root(),
        false => Statement::says_nothing(),
    }
}

/// Whether something may have been meant as a Deny: it has an effect, and that is not Allow, or it has none but
/// holds the word. Goes no deeper than documents are read.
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
