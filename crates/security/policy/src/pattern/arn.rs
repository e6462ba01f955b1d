use super::variable::VariableScanner;
use super::{Case, Pattern, Syntax};
use crate::context::Context;
use crate::values::{ARN_PARTS, Arn};

/// An ARN pattern. Each of the six components is matched separately, so a `*` in the account
/// component cannot match part of the resource name.
#[derive(Clone, Debug)]
pub(crate) struct ArnPattern([Pattern; ARN_PARTS]);

impl ArnPattern {
    /// Parses an ARN pattern, or returns `None` if it has too few components. A colon inside a
    /// policy variable does not separate components.
    pub(crate) fn parse(text: &str, syntax: Syntax) -> Option<ArnPattern> {
        let mut parts = Vec::with_capacity(ARN_PARTS);
        let mut rest = text;
        while parts.len() < ARN_PARTS - 1 {
            let end = end_of_part(rest, syntax)?;
            parts.push(Pattern::parse(&rest[..end], syntax));
            rest = &rest[end + 1..];
        }
        parts.push(Pattern::parse(rest, syntax));
        parts.try_into().ok().map(ArnPattern)
    }

    /// Creates a pattern from components that have already been parsed.
    pub(crate) fn new(parts: [Pattern; ARN_PARTS]) -> ArnPattern {
        ArnPattern(parts)
    }

    /// Returns `true` if the ARN matches. The components are compared in reverse order, because the
    /// resource name is the most likely to differ.
    pub(crate) fn matches(&self, arn: &Arn<'_>, context: &Context<'_>) -> bool {
        let mut parts = self.0.iter().zip(arn.parts()).rev();
        parts.all(|(pattern, part)| pattern.matches(part, Case::Sensitive, context))
    }

    /// Returns `true` if the pattern matches resources in every account. Some ARNs, such as those
    /// of S3 buckets, have no account component. For these, we check whether the pattern matches
    /// every resource name.
    pub(crate) fn matches_any_account(&self) -> bool {
        let [.., account, resource] = &self.0;
        account.matches_anything() || (account.is_empty() && resource.matches_anything())
    }
}

/// Finds the end of the first ARN component. This is the first colon that is not inside a policy
/// variable.
fn end_of_part(text: &str, syntax: Syntax) -> Option<usize> {
    let (mut at, mut scanner) = (0, VariableScanner::new(text));
    // The loop terminates because every iteration consumes at least one byte.
    while let Some(byte) = text.as_bytes().get(at) {
        match byte {
            b':' => return Some(at),
            b'$' if syntax.variables => at += scanner.length_at(at).unwrap_or(1),
            _ => at += 1,
        }
    }
    None
}
