//! Access control and audit settings. Every API action and admin route must declare these.

/// Describes an API action, including the permission and signature that it requires and how it is
/// audited.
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

impl Action<'_> {
    /// Returns `false` for health checks, and for the actions that clients call for every message.
    pub(crate) fn may_be_expensive(&self) -> bool {
        !matches!(self.category, Category::Messages | Category::Health)
            && !matches!(self.name, "GetQueueUrl" | "GetQueueAttributes")
    }

    /// Returns `true` if the action changes a queue, a topic, a mapping, a schedule group or an
    /// identity.
    pub(crate) fn changes_metadata(&self) -> bool {
        let has_records = match self.service {
            // A schedule is stored on a shard, like a message.
            "scheduler" => !self.name.ends_with("Schedule"),
            service => matches!(service, "sqs" | "sns" | "lambda" | "iam"),
        };
        self.category == Category::Write && has_records
    }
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
    /// Like `Optional`, but used for actions that can be invoked by opening a link in a message,
    /// such as an unsubscribe link.
    Link,
    /// A signature is required if authentication is enabled.
    Required,
    /// Once the cluster has root keys, the action requires a signature and is subject to policies.
    /// This applies even if authentication has not been enabled yet.
    RequiredOncePrepared,
    /// Like `RequiredOncePrepared`, but the action is unavailable until the cluster has root keys.
    AlwaysRequired,
    /// Like `AlwaysRequired`, but an OIDC token in the parameters takes the place of the signature.
    WebIdentity,
}

/// Determines when an action is audited and how its event is labelled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Category {
    /// The action changes a resource. It is always audited.
    Write,
    /// The action reads a resource's configuration. It is always audited.
    Read,
    /// The action returns messages without receiving them. It is always audited.
    Peek,
    /// The action sends, receives or deletes messages. It is only audited if it is denied.
    Messages,
    /// The action reports on queues, topics or the cluster. It is only audited if it is denied.
    Report,
    /// Like `Report`, but for the status and the metrics, which a low rate limit must not cut off.
    Monitoring,
    /// The action checks the node's health. It is never counted against the request rate.
    Health,
}

impl Category {
    pub(crate) fn is_always_audited(self) -> bool {
        matches!(self, Category::Write | Category::Read | Category::Peek)
    }

    pub fn is_read_only(self) -> bool {
        !matches!(self, Category::Write | Category::Messages)
    }

    pub(crate) fn is_data(self) -> bool {
        matches!(self, Category::Peek | Category::Messages)
    }
}
