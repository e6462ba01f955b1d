use super::PolicyKind;
use crate::context::Context;
use crate::error::Malformed;
use crate::pattern::{ArnPattern, Pattern, Syntax};
use crate::values::ARN_PARTS;

#[derive(Clone, Debug)]
pub(super) enum ResourcePattern {
    /// The `*` pattern, which matches every resource. It also matches requests that have no
    /// resource ARN, such as list operations.
    All,
    Arn(ArnPattern),
}

impl ResourcePattern {
    /// Parses a resource pattern. Policy variables are recognized only in the last component of the
    /// ARN.
    pub(super) fn parse(
        text: &str,
        kind: PolicyKind,
        has_variables: bool,
    ) -> Result<ResourcePattern, Malformed> {
        if text == "*" {
            return Ok(ResourcePattern::All);
        }
        let invalid_arn = || Malformed::InvalidArn(text.to_owned());
        let mut parts: Vec<&str> = text.splitn(ARN_PARTS, ':').collect();
        if parts[0] != "arn" || parts.len() == 1 {
            return Err(invalid_arn());
        }
        let service = parts.get(2).copied().unwrap_or_default();
        if parts.len() < ARN_PARTS {
            // An identity-based policy may omit the trailing components of an ARN, which then
            // default to `*`. Other kinds of policy apply to a single resource, so they must use a
            // complete ARN.
            if kind != PolicyKind::Identity {
                return Err(invalid_arn());
            }
            parts.resize(ARN_PARTS, "*");
        }
        let partition = parts[1];
        if partition != "*" && !partition.starts_with("aws") {
            return Err(Malformed::Partition {
                partition: partition.to_owned(),
                resource: parts.join(":"),
            });
        }
        if service.is_empty() || service.contains(['*', '?']) {
            return Err(Malformed::ResourceVendor);
        }
        let patterns = parts.iter().enumerate().map(|(at, part)| {
            let syntax = Syntax {
                wildcards: true,
                variables: has_variables && at == ARN_PARTS - 1,
            };
            Pattern::parse(part, syntax)
        });
        let patterns: Vec<Pattern> = patterns.collect();
        let patterns = patterns.try_into().map_err(|_| invalid_arn())?;
        Ok(ResourcePattern::Arn(ArnPattern::new(patterns)))
    }

    pub(super) fn matches(&self, context: &Context<'_>) -> bool {
        match (self, &context.resource) {
            (ResourcePattern::All, _) => true,
            (ResourcePattern::Arn(pattern), Some(arn)) => pattern.matches(arn, context),
            (ResourcePattern::Arn(_), None) => false,
        }
    }
}
