//! Finds the statements of a trust policy that accept every user of an OIDC provider.

use super::{AppliesTo, Policy, Statement};
use crate::condition::Effect;
use crate::pattern::Pattern;

const ACTION: &str = "sts:AssumeRoleWithWebIdentity";
/// The second name of the provider of `--oidc-kubernetes`.
const ALIAS: &str = "kubernetes";
/// The providers from which anyone can obtain a token for any audience, and the claims other than
/// `sub` that identify one of their customers.
const PUBLIC_PROVIDERS: [(&str, &str); 3] = [
    (
        "token.actions.githubusercontent.com",
        "repository repository_id repository_owner repository_owner_id enterprise enterprise_id \
         job_workflow_ref workflow_ref actor actor_id",
    ),
    (
        "gitlab.com",
        "namespace_id namespace_path project_id project_path user_id user_login",
    ),
    ("accounts.google.com", "email hd"),
];

impl Policy {
    /// Returns the first provider that a statement trusts without restricting the claim `sub`.
    pub fn unrestricted_provider(&self) -> Option<&str> {
        self.without_subject().next().map(|(_, provider)| provider)
    }

    /// Returns `true` if `provider` serves the public, and a statement trusts all of its customers.
    pub fn admits_strangers(&self, provider: &str) -> bool {
        let Some(claims) = customer_claims(provider) else {
            return false;
        };
        let is_customer_key = |key: &str| {
            let claim = key
                .strip_prefix(provider)
                .and_then(|it| it.strip_prefix(':'));
            claims.split(' ').any(|it| Some(it) == claim)
        };
        self.without_subject().any(|(statement, trusted)| {
            trusted == provider && !restricts(statement, is_customer_key, has_name)
        })
    }

    fn without_subject(&self) -> impl Iterator<Item = (&Statement, &str)> {
        let statements = self.statements.iter();
        let trusted = statements.flat_map(|it| providers(it).map(move |provider| (it, provider)));
        trusted.filter(|(statement, provider)| {
            let provider = provider.to_lowercase();
            let is_provider = |name: &str| {
                name == provider || name == ALIAS || provider == ALIAS && !name.starts_with("aws:")
            };
            let is_subject = |key: &str| key.strip_suffix(":sub").is_some_and(is_provider);
            match customer_claims(&provider) {
                Some(_) => !restricts(statement, is_subject, has_customer),
                None => !restricts(statement, is_subject, has_name),
            }
        })
    }
}

fn customer_claims(provider: &str) -> Option<&'static str> {
    let found = PUBLIC_PROVIDERS.iter().find(|(name, _)| *name == provider);
    found.map(|(_, claims)| *claims)
}

/// Returns the providers whose tokens a statement allows to assume the role.
fn providers(statement: &Statement) -> impl Iterator<Item = &str> {
    let allows = || statement.actions.matches_with(|it| it.covers(ACTION));
    let arns = match (&statement.applies_to, statement.effect) {
        (AppliesTo::Only(principals), Effect::Allow) if allows() => &principals.providers[..],
        _ => &[],
    };
    (arns.iter()).filter_map(|arn| Some(arn.split_once(":oidc-provider/")?.1))
}

fn restricts(
    statement: &Statement,
    is_key: impl Fn(&str) -> bool,
    is_specific: fn(&Pattern) -> bool,
) -> bool {
    let mut required = (statement.conditions.iter()).filter_map(|it| it.required_text());
    required.any(|(key, patterns)| is_key(key) && patterns.iter().all(is_specific))
}

/// Returns `true` unless the pattern consists of wildcards, variables and punctuation.
fn has_name(pattern: &Pattern) -> bool {
    (pattern.literals().iter()).any(|it| it.contains(char::is_alphanumeric))
}

/// Returns `true` if a subject of the form `KIND:CUSTOMER/…` has no wildcard before the end of the
/// customer's name. A stranger can choose a name that matches `repo:*` or `repo:shop*`.
fn has_customer(pattern: &Pattern) -> bool {
    match pattern.literals()[..] {
        [start, _, ..] => start
            .split_once(':')
            .is_some_and(|(_, rest)| rest.contains([':', '/', '@'])),
        _ => has_name(pattern),
    }
}
