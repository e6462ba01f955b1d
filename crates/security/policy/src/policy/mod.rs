//! Parsed policy documents. Patterns, keys and values are parsed in advance, so that evaluation
//! only has to compare them.

mod action;
mod applies_to;
mod pattern_list;
mod principal_name;
mod principals;
mod public_access;
mod resource;
mod statement;
mod stored;
mod web_subjects;

use std::collections::BTreeSet;

pub(crate) use self::applies_to::{AppliesTo, is_owner};
pub(crate) use self::principals::PrincipalMatch;
pub(crate) use self::statement::Statement;
use self::statement::parse_sid;
use crate::PolicyError;
use crate::error::Malformed;
use crate::json::{Json, ObjectFields};

const ELEMENTS: [&str; 3] = ["Version", "Id", "Statement"];

/// The kind of a policy, which determines the elements that its statements must or must not
/// contain.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PolicyKind {
    /// A resource-based policy. Its statements specify principals.
    Resource,
    /// An identity-based policy, session policy or permissions boundary. Its statements must not
    /// specify principals.
    Identity,
    /// A role's trust policy, which controls who can assume the role. Its statements specify
    /// principals but no resources.
    Trust,
}

#[derive(Clone, Debug)]
pub struct Policy {
    statements: Vec<Statement>,
}

impl Policy {
    /// Parses and validates a policy document, with the same rules and error messages as AWS.
    ///
    /// A queue policy may omit `Resource`, which then defaults to the queue. It may also have no
    /// statements at all. We allow both for backward compatibility, because they were accepted by
    /// older versions of Squorum, which did not enforce policies.
    pub fn parse(text: &str, kind: PolicyKind) -> Result<Policy, PolicyError> {
        Ok(Policy::read(&Json::parse(text)?, kind)?)
    }

    /// Validates like [`parse`](Self::parse), but returns the cause instead of AWS's message.
    pub fn check(text: &str, kind: PolicyKind) -> Result<(), String> {
        let json = Json::parse(text).map_err(Malformed::cause)?;
        let Err(error) = Policy::read(&json, kind) else {
            return Ok(());
        };
        let statements = json.fields().ok().and_then(|it| it.get("Statement"));
        let mut statements = statements.into_iter().flat_map(Json::one_or_more);
        let fails = |json, it| Statement::parse(json, kind, it).is_err_and(|it| it == error);
        Err(
            match statements.position(|it| fails(it, true) || fails(it, false)) {
                Some(index) => format!("statement {}: {}", index + 1, error.cause()),
                None => error.cause(),
            },
        )
    }

    fn read(json: &Json, kind: PolicyKind) -> Result<Policy, Malformed> {
        let fields = json.fields()?.only(&ELEMENTS)?;
        fields.get("Id").map(Json::text).transpose()?;
        let has_variables = read_version(fields)?;
        let statements = fields
            .get("Statement")
            .map(Json::one_or_more)
            .unwrap_or_default();
        if kind != PolicyKind::Resource {
            if statements.is_empty() {
                return Err(Malformed::syntax("Statement is missing or empty"));
            }
            check_sids(statements)?;
        }
        let statements = statements.iter();
        let statements = statements.map(|json| Statement::parse(json, kind, has_variables));
        Ok(Policy::new(statements.collect::<Result<_, _>>()?))
    }

    fn new(mut statements: Vec<Statement>) -> Policy {
        for (index, statement) in statements.iter_mut().enumerate() {
            statement.index = index;
        }
        Policy { statements }
    }

    /// Returns the accounts, users, roles and sessions listed under `AWS` in the policy's
    /// statements, exactly as written. The wildcard `*` is not included.
    pub fn principals(&self) -> Vec<&str> {
        let statements = self.statements.iter();
        let named = statements.filter_map(|statement| match &statement.applies_to {
            AppliesTo::Only(principals) | AppliesTo::AllExcept(principals) => {
                Some(&principals.names)
            }
            AppliesTo::AttachedIdentity | AppliesTo::EveryoneExceptRoot => None,
        });
        named.flatten().map(|name| name.text.as_str()).collect()
    }

    pub(crate) fn statements(&self) -> &[Statement] {
        &self.statements
    }
}

/// Validates the `Version` element. Returns `true` if the version supports policy variables, which
/// were introduced in 2012-10-17.
fn read_version(fields: ObjectFields<'_>) -> Result<bool, Malformed> {
    match fields.get("Version").map(Json::text).transpose()? {
        None | Some("2008-10-17") => Ok(false),
        Some("2012-10-17") => Ok(true),
        Some(other) => Err(Malformed::Syntax(format!(
            "Version must be 2012-10-17 or 2008-10-17, but is {other:?}"
        ))),
    }
}

fn check_sids(statements: &[Json]) -> Result<(), Malformed> {
    let mut known = BTreeSet::new();
    for statement in statements {
        let sid = parse_sid(statement)?.unwrap_or_default();
        if !sid.bytes().all(|byte| byte.is_ascii_alphanumeric()) {
            return Err(Malformed::Sid);
        }
        if !sid.is_empty() && !known.insert(sid) {
            return Err(Malformed::DuplicateSid);
        }
    }
    Ok(())
}
