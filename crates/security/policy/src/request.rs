use crate::{Keys, Policy, Principal};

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

impl std::fmt::Debug for Request<'_> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Request")
            .field("principal", &self.principal.arn())
            .field("action", &self.action)
            .field("resource", &self.resource)
            .finish_non_exhaustive()
    }
}
