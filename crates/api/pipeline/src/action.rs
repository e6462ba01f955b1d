//! Access control and audit settings, which every API action and admin route must declare.

/// The permission and signature that an action requires, and its audit category.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Action<'a> {
    /// The service name in the credential scope of a signature, such as `sqs`.
    pub service: &'static str,
    /// The `eventName` in the audit log. It is empty until the request has been routed.
    pub name: &'a str,
    pub permission: Permission,
    pub signature: Signature,
    pub category: Category,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Permission {
    /// No policy is evaluated. The action may still require a [`Signature`].
    None,
    /// The caller must be able to read the node's data directory.
    Owner,
    /// Policies must allow this action, such as `sqs:SendMessage`, on the operation's resource.
    Policy(&'static str),
}

/// The conditions under which an action requires a valid signature.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Signature {
    /// An unsigned request is authorized as the anonymous principal.
    Optional,
    /// Like `Optional`, but for an action that users invoke by opening a link in a message.
    Link,
    /// A signature is required if authentication is enabled.
    Required,
    /// A signature is required, and policies are enforced, as soon as the cluster has root keys.
    RequiredOncePrepared,
    /// Like `RequiredOncePrepared`, but the action is unavailable until the cluster has root keys.
    AlwaysRequired,
}

/// Determines when an action is audited and how its event is labelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Category {
    /// Changes a resource. Always audited.
    Write,
    /// Reads a resource's configuration. Always audited.
    Read,
    /// Returns messages without receiving them. Always audited.
    Peek,
    /// Sends, receives or deletes messages. Audited only when denied.
    Messages,
    /// Reads status or metrics. Audited only when denied.
    Monitoring,
}

impl Category {
    pub(crate) fn is_always_audited(self) -> bool {
        matches!(self, Category::Write | Category::Read | Category::Peek)
    }

    pub fn is_read_only(self) -> bool {
        matches!(self, Category::Read | Category::Peek | Category::Monitoring)
    }

    pub(crate) fn is_data(self) -> bool {
        matches!(self, Category::Peek | Category::Messages)
    }
}
