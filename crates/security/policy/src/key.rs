//! Condition keys. Some are derived from the principal, and the rest are supplied by the service
//! that handles the request.

use std::borrow::Cow;

use crate::caller::{Caller, Identity};
use crate::values::{Date, equal_ignoring_case, folding_steps};

/// Supplies the values of the condition keys that are not derived from the principal.
pub trait Keys {
    /// Returns the value of a condition key, or `None` if the key is absent from the request.
    /// `name` is lowercase and includes the prefix, as in `aws:sourceip` or `aws:requesttag/team`.
    fn value(&self, name: &str) -> Option<KeyValue<'_>>;

    /// Returns `true` if it is not known whether the key has a value. A statement that tests such a
    /// key neither allows nor denies the request.
    fn is_unknown(&self, _name: &str) -> bool {
        false
    }

    /// Returns the value of a condition key that can differ between sessions of the same principal.
    ///
    /// The default implementation returns the principal's actual value, which is passed in as
    /// `own`. The policy simulator overrides this method to substitute other values.
    fn session_value<'a>(
        &'a self,
        _name: std::fmt::Arguments<'_>,
        own: Option<KeyValue<'a>>,
    ) -> Option<KeyValue<'a>> {
        own
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KeyValue<'a> {
    One(Cow<'a, str>),
    /// The values of a multivalued key, such as `aws:TagKeys`. This variant is used even if there
    /// is only one value.
    Set(Vec<Cow<'a, str>>),
}

/// An empty set of condition keys.
impl Keys for () {
    fn value(&self, _name: &str) -> Option<KeyValue<'_>> {
        None
    }
}

/// A condition key. Key names are case-insensitive.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Key {
    MultiFactorAuthPresent,
    PrincipalAccount,
    PrincipalArn,
    PrincipalIsAwsService,
    PrincipalServiceName,
    PrincipalTag(String),
    PrincipalType,
    SourceAccount,
    SourceArn,
    SourceIdentity,
    TokenIssueTime,
    UserId,
    UserName,
    ViaAwsService,
    /// Any other key, identified by its lowercase name. Its value is looked up through [`Keys`].
    Other(String),
}

impl Key {
    pub(crate) fn parse(name: &str) -> Key {
        let name = name.to_lowercase();
        match name.as_str() {
            "aws:multifactorauthpresent" => Key::MultiFactorAuthPresent,
            "aws:principalaccount" => Key::PrincipalAccount,
            "aws:principalarn" => Key::PrincipalArn,
            "aws:principalisawsservice" => Key::PrincipalIsAwsService,
            "aws:principalservicename" => Key::PrincipalServiceName,
            "aws:principaltype" => Key::PrincipalType,
            "aws:sourceaccount" => Key::SourceAccount,
            "aws:sourcearn" => Key::SourceArn,
            "aws:sourceidentity" => Key::SourceIdentity,
            "aws:tokenissuetime" => Key::TokenIssueTime,
            "aws:userid" => Key::UserId,
            "aws:username" => Key::UserName,
            "aws:viaawsservice" => Key::ViaAwsService,
            _ => match name.strip_prefix("aws:principaltag/") {
                Some(tag) => Key::PrincipalTag(tag.to_owned()),
                None => Key::Other(name),
            },
        }
    }

    /// Returns the value of the key, or `None` if the key is absent from the request. An empty set
    /// is treated as absent.
    pub(crate) fn value<'a>(
        &self,
        principal: Caller<'a>,
        keys: &'a dyn Keys,
    ) -> Option<KeyValue<'a>> {
        if let Some(claims) = self.claims(principal) {
            return Some(match claims[..] {
                [[value]] => KeyValue::One(value.into()),
                _ => KeyValue::Set(claims.into_iter().flatten().map(Cow::from).collect()),
            });
        }
        let own = || self.principal_value(principal).map(KeyValue::One);
        match self {
            Key::Other(name) => {
                let value = keys.value(name)?;
                let is_empty = matches!(&value, KeyValue::Set(values) if values.is_empty());
                (!is_empty).then_some(value)
            }
            Key::PrincipalTag(tag) => {
                keys.session_value(format_args!("aws:principaltag/{tag}"), own())
            }
            Key::SourceIdentity => keys.session_value(format_args!("aws:sourceidentity"), own()),
            Key::TokenIssueTime => keys.session_value(format_args!("aws:tokenissuetime"), own()),
            _ => own(),
        }
    }

    /// Returns the values of each claim of a web identity token that this key refers to.
    pub(crate) fn claims<'a>(&self, principal: Caller<'a>) -> Option<Vec<&'a [String]>> {
        match (self, principal.identity) {
            (Key::Other(name), Identity::WebUser(user)) => user.claims_for(name),
            _ => None,
        }
    }

    /// Returns the number of budget steps to charge for looking up this key in the principal's
    /// tags.
    pub(crate) fn search_steps(&self, principal: Caller<'_>) -> usize {
        let Key::PrincipalTag(tag) = self else {
            return 0;
        };
        let names = principal.tags.iter();
        names.map(|(name, _)| folding_steps(name, tag)).sum()
    }

    fn principal_value<'a>(&self, principal: Caller<'a>) -> Option<Cow<'a, str>> {
        let identity = principal.identity;
        let is_service = matches!(identity, Identity::Service { .. });
        let has_signed = !matches!(identity, Identity::Anonymous | Identity::WebUser(_));
        let value: Cow<'_, str> = match (self, identity) {
            (Key::PrincipalArn, Identity::User { arn, .. }) => arn.into(),
            (Key::PrincipalArn, Identity::Session { role_arn, .. }) => role_arn.into(),
            (Key::PrincipalArn, Identity::Root) => principal.arn().into(),
            (Key::PrincipalAccount, _) if has_signed && !is_service => principal.account.into(),
            (Key::PrincipalIsAwsService, _) if has_signed => bool_text(is_service).into(),
            (Key::PrincipalServiceName, Identity::Service { name, .. }) => name.into(),
            (Key::PrincipalTag(tag), _) => {
                let mut tags = principal.tags.iter();
                let (_, value) = tags.find(|(name, _)| equal_ignoring_case(name, tag))?;
                value.into()
            }
            (Key::PrincipalType, _) => principal_type(identity).into(),
            (Key::SourceArn, Identity::Service { source_arn, .. }) => present(source_arn)?,
            (Key::SourceAccount, Identity::Service { source_account, .. }) => {
                present(source_account)?
            }
            (Key::SourceIdentity, _) => principal.source_identity?.into(),
            (Key::TokenIssueTime, _) => Date::from_unix_ms(principal.token_issued_at_ms?)
                .to_string()
                .into(),
            // As on AWS, this key is absent for long-term access keys. It is always `false` for
            // sessions, because Squorum does not support MFA.
            (Key::MultiFactorAuthPresent, _) => {
                principal.token_issued_at_ms?;
                bool_text(false).into()
            }
            (Key::UserId, _) => principal.unique_id().into(),
            (Key::UserName, Identity::User { name, .. }) => name.into(),
            // This key is always `false`, because Squorum never makes requests on behalf of a user.
            (Key::ViaAwsService, _) => bool_text(false).into(),
            _ => return None,
        };
        Some(value)
    }

    /// Returns `true` if the key identifies the caller or its network. A condition on such a key
    /// can prevent a policy from granting public access.
    pub(crate) fn identifies_caller(&self) -> bool {
        match self {
            Key::PrincipalAccount
            | Key::PrincipalArn
            | Key::PrincipalServiceName
            | Key::PrincipalTag(_)
            | Key::SourceAccount
            | Key::SourceArn
            | Key::UserId
            | Key::UserName => true,
            Key::Other(name) => matches!(
                name.as_str(),
                "aws:principalorgid"
                    | "aws:principalorgpaths"
                    | "aws:sourceip"
                    | "aws:sourceorgid"
                    | "aws:sourceorgpaths"
                    | "aws:sourceowner"
                    | "aws:sourcevpc"
                    | "aws:sourcevpce"
                    | "aws:vpcsourceip"
            ),
            _ => false,
        }
    }
}

fn principal_type(identity: &Identity) -> &'static str {
    match identity {
        Identity::Anonymous => "Anonymous",
        Identity::Root => "Account",
        Identity::User { .. } => "User",
        Identity::Session { .. } => "AssumedRole",
        Identity::Service { .. } => "AWSService",
        Identity::WebUser(_) => "WebIdentityUser",
    }
}

const fn bool_text(value: bool) -> &'static str {
    if value { "true" } else { "false" }
}

fn present(text: &str) -> Option<Cow<'_, str>> {
    (!text.is_empty()).then_some(Cow::Borrowed(text))
}
