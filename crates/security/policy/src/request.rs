use std::borrow::Cow;

use crate::{Policy, Principal};

/// What somebody asks for.
#[derive(Clone, Copy)]
pub struct Request<'a> {
    pub principal: &'a Principal,
    /// For example `sqs:SendMessage`.
    pub action: &'a str,
    /// The ARN of what he acts on.
    pub resource: &'a str,
    /// The account that owns it.
    pub resource_account: &'a str,
    /// The policy of the resource itself, if it has one.
    pub resource_policy: Option<&'a Policy>,
    pub keys: &'a dyn Keys,
}

/// The keys that conditions may name, but for those that follow from the principal.
pub trait Keys {
    /// `name` is in lower case with its prefix, for example `aws:sourceip` or `aws:requesttag/team`. `None`: the
    /// request has no such key.
    fn value(&self, name: &str) -> Option<KeyValue<'_>>;

    /// Lets a simulation replace a key that varies between the sessions of one principal. `own` is the
    /// principal's value.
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
    /// Of keys that can have several, such as `aws:TagKeys`, even if there is only one.
    Set(Vec<Cow<'a, str>>),
}

/// No keys at all.
impl Keys for () {
    fn value(&self, _name: &str) -> Option<KeyValue<'_>> {
        None
    }
}

impl std::fmt::Debug for Request<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Request")
            .field("principal", &self.principal.arn())
            .field("action", &self.action)
            .field("resource", &self.resource)
            .finish_non_exhaustive()
    }
}
