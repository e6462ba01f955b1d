use super::variable::VariableScanner;
use super::{Case, Pattern, Syntax};
use crate::context::Context;
use crate::values::{ARN_PARTS, Arn};

/// An ARN with wildcards, each of which stays inside its part: `*` for an account is no name of a queue.
#[derive(Clone, Debug)]
pub(crate) struct ArnPattern([Pattern; ARN_PARTS]);

impl ArnPattern {
    /// `None` if it has too few parts. A colon in a variable's name ends no part.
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

    /// Of parts that are known already.
    pub(crate) fn new(parts: [Pattern; ARN_PARTS]) -> ArnPattern {
        ArnPattern(parts)
    }

    /// Compares the last part first: it differs most often.
    pub(crate) fn matches(&self, arn: &Arn<'_>, context: &Context<'_>) -> bool {
        let mut parts = self.0.iter().zip(arn.parts()).rev();
        parts.all(|(pattern, part)| pattern.matches(part, Case::Counts, context))
    }

    /// Whether things of every account fit. Some ARNs have none, such as those of buckets; then the name says
    /// whose they are.
    pub(crate) fn fits_any_account(&self) -> bool {
        let [.., account, resource] = &self.0;
        account.fits_anything() || (account.is_empty() && resource.fits_anything())
    }
}

/// Where the first colon is that stands in no variable.
fn end_of_part(text: &str, syntax: Syntax) -> Option<usize> {
    let (mut at, mut scanner) = (0, VariableScanner::new(text));
    // Every round takes at least one byte.
    while let Some(byte) = text.as_bytes().get(at) {
        match byte {
            b':' => return Some(at),
            b'$' if syntax.variables => at += scanner.length_at(at).unwrap_or(1),
            _ => at += 1,
        }
    }
    None
}
