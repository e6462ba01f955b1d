use super::PolicyKind;
use crate::context::Context;
use crate::error::Malformed;
use crate::pattern::{Case, Pattern, Syntax};

/// A pattern in an `Action` or `NotAction` element, such as `sqs:SendMessage`, `sqs:*Message` or
/// `*`.
#[derive(Clone, Debug)]
pub(super) struct ActionPattern(Pattern);

impl ActionPattern {
    pub(super) fn parse(text: &str, kind: PolicyKind) -> Result<ActionPattern, Malformed> {
        if text != "*" {
            let (service, name) = text.split_once(':').ok_or(Malformed::ActionWithoutVendor)?;
            if name.contains(':') {
                return Err(Malformed::ActionColons);
            }
            let is_name = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'.');
            if service.is_empty() || !service.bytes().all(is_name) {
                return Err(Malformed::ActionVendor(service.to_owned()));
            }
        }
        let is_sts = text
            .get(..4)
            .is_some_and(|service| service.eq_ignore_ascii_case("sts:"));
        if kind == PolicyKind::Trust && !is_sts {
            return Err(Malformed::TrustAction);
        }
        let syntax = Syntax {
            wildcards: true,
            variables: false,
        };
        Ok(ActionPattern(Pattern::parse(text, syntax)))
    }

    pub(super) fn covers(&self, action: &str) -> bool {
        self.0.matches_constant(action, Case::Insensitive)
    }

    pub(super) fn matches(&self, context: &Context<'_>) -> bool {
        self.0.matches(context.action, Case::Insensitive, context)
    }
}
