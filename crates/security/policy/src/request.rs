use std::borrow::Cow;

use crate::{Policy, Principal};

/// A request to be authorized.
#[derive(Clone, Copy)]
pub struct Request<'a> {
    pub principal: &'a Principal,
    /// The action, such as `sqs:SendMessage`.
    pub action: &'a str,
    /// The ARN of the target resource.
    pub resource: &'a str,
    /// The account that owns the resource.
    pub resource_account: &'a str,
    /// The resource-based policy, if the resource has one.
    pub resource_policy: Option<&'a Policy>,
    pub keys: &'a dyn Keys,
}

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

impl std::fmt::Debug for Request<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Request")
            .field("principal", &self.principal.arn())
            .field("action", &self.action)
            .field("resource", &self.resource)
            .finish_non_exhaustive()
    }
}
