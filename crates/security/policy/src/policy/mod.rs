//! A policy document, parsed once: patterns, keys and values are as they are compared.

mod action;
mod listed;
mod principal_name;
mod principals;
mod resource;
mod statement;
mod stored;
mod strangers;
mod who;

use std::collections::BTreeSet;

pub(crate) use self::principals::NamedAs;
use self::statement::parse_sid;
pub(crate) use self::statement::{Effect, Statement};
pub(crate) use self::who::{Who, is_owner};
use crate::PolicyError;
use crate::error::Malformed;
use crate::json::{Json, ObjectFields};

const MEMBERS: [&str; 3] = ["Version", "Id", "Statement"];

/// Where a policy is attached, which settles what its statements must and must not name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum PolicyKind {
    /// To a resource: statements name principals.
    Resource,
    /// To a user, a role, a session, or as a boundary: statements name no principal.
    Identity,
    /// To a role, about who may assume it: statements name principals and no resource.
    Trust,
}

#[derive(Clone, Debug)]
pub struct Policy {
    statements: Vec<Statement>,
}

impl Policy {
    /// Reads a document as AWS does, and refuses what AWS refuses, in its words.
    ///
    /// A queue's policy may leave out `Resource`, which then is that queue, and may have no statement: such ones
    /// were taken before policies were enforced.
    pub fn parse(text: &str, kind: PolicyKind) -> Result<Policy, PolicyError> {
        Ok(Policy::read(&Json::parse(text)?, kind)?)
    }

    fn read(json: &Json, kind: PolicyKind) -> Result<Policy, Malformed> {
        let members = json.members()?.only(&MEMBERS)?;
        members.get("Id").map(Json::text).transpose()?;
        let has_variables = read_version(members)?;
        let statements = members
            .get("Statement")
            .map(Json::one_or_more)
            .unwrap_or_default();
        if kind != PolicyKind::Resource {
            if statements.is_empty() {
                return Err(Malformed::Syntax);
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

    /// The accounts, users, roles and sessions that statements name under `AWS`, as they are written there, but for
    /// `*`.
    pub fn principals(&self) -> Vec<&str> {
        let statements = self.statements.iter();
        let named = statements.filter_map(|statement| match &statement.who {
            Who::These(principals) | Who::AllBut(principals) => Some(&principals.names),
            Who::Holder | Who::EverybodyButRoot => None,
        });
        named.flatten().map(|name| name.text.as_str()).collect()
    }

    pub(crate) fn statements(&self) -> &[Statement] {
        &self.statements
    }
}

/// Whether `${…}` stands for something: since the second version.
fn read_version(members: ObjectFields<'_>) -> Result<bool, Malformed> {
    match members.get("Version").map(Json::text).transpose()? {
        None | Some("2008-10-17") => Ok(false),
        Some("2012-10-17") => Ok(true),
        Some(_) => Err(Malformed::Syntax),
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
            return Err(Malformed::SidTwice);
        }
    }
    Ok(())
}
