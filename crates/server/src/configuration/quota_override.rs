//! Parses the items of `quota-overrides`.

use anyhow::{Context, ensure};
use squorum_types::AccountId;
use squorum_types::service::QuotaKind;

use super::limits::COUNT;

const SETTINGS: [QuotaKind; 5] = [
    QuotaKind::Queues,
    QuotaKind::Topics,
    QuotaKind::StoredBytes,
    QuotaKind::MetadataBytes,
    QuotaKind::RequestRate,
];

#[derive(Debug, PartialEq, Eq)]
pub(super) struct QuotaOverride {
    /// The key in [`Quota::overrides`](squorum_types::service::Quota::overrides).
    pub(super) subject: String,
    pub(super) kind: QuotaKind,
    /// The value in the unit of the setting, or `None` for no limit.
    pub(super) value: Option<u32>,
}

impl QuotaOverride {
    pub(super) fn parse(text: &str) -> anyhow::Result<QuotaOverride> {
        let parts = text.rsplit_once('=');
        let parts = parts.and_then(|(key, value)| Some((key.rsplit_once(':')?, value.trim())));
        let ((subject, setting), value) = parts.context(
            "expected SUBJECT:SETTING=VALUE, for example 111111111111:max-queues-per-account=5000",
        )?;
        let kind = SETTINGS
            .into_iter()
            .find(|it| it.setting() == setting.trim());
        let kind = kind.with_context(|| {
            let settings = SETTINGS.map(QuotaKind::setting).join(", ");
            format!("the setting must be one of {settings}")
        })?;
        let subject = parse_subject(subject.trim()).context(
            "the subject must be a twelve-digit account ID, ACCOUNT:user/NAME or ACCOUNT:role/NAME",
        )?;
        ensure!(
            kind == QuotaKind::RequestRate || AccountId::parse(&subject).is_some(),
            "only max-requests-per-second can be set for a user or a role"
        );
        let number = value.parse::<u32>().ok();
        let number = number.filter(|it| COUNT.contains(&i64::from(*it)));
        let (min, max) = COUNT.into_inner();
        ensure!(
            number.is_some() || value == "unlimited",
            "the value must be a number from {min} to {max}, or unlimited"
        );
        Ok(QuotaOverride {
            subject,
            kind,
            value: number,
        })
    }
}

/// Also accepts the ARN of a user or a role. Names are unique within an account and ignore case, so
/// the path is dropped.
fn parse_subject(text: &str) -> Option<String> {
    let text = text.split_once(":iam::").map_or(text, |(_, rest)| rest);
    let Some((account, resource)) = text.split_once(':') else {
        return AccountId::parse(text).map(|it| it.to_string());
    };
    let (kind, path) = resource.split_once('/')?;
    let is_allowed = |it: char| it.is_ascii_alphanumeric() || "+=,.@_-".contains(it);
    let name = path.rsplit('/').next()?.to_ascii_lowercase();
    let is_valid =
        matches!(kind, "user" | "role") && !name.is_empty() && name.chars().all(is_allowed);
    is_valid.then_some(format!("{}:{kind}/{name}", AccountId::parse(account)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_subject_is_an_account_a_user_or_a_role() {
        let subject = |text: &str| {
            let parsed = QuotaOverride::parse(&format!("{text}:max-requests-per-second=unlimited"));
            parsed.ok().map(|it| it.subject)
        };
        for (text, expected) in [
            ("111111111111", Some("111111111111")),
            ("111111111111:user/A=na", Some("111111111111:user/a=na")),
            (
                "arn:aws:iam::111111111111:role/ci/Job",
                Some("111111111111:role/job"),
            ),
            ("111", None),
            ("user/ana", None),
            ("111111111111:group/ana", None),
            ("111111111111:user/*", None),
        ] {
            assert_eq!(subject(text).as_deref(), expected, "{text}");
        }
    }

    #[test]
    fn a_mistake_is_explained() {
        for (text, expected) in [
            ("111111111111=5", "expected SUBJECT:SETTING=VALUE"),
            ("111111111111:max-queues=5", "one of max-queues-per-account"),
            ("111111111111:max-queues-per-account=0", "from 1 to"),
            (
                "111111111111:user/a:max-queues-per-account=1",
                "only max-requests",
            ),
        ] {
            let error = QuotaOverride::parse(text).err().map(|it| it.to_string());
            assert!(error.is_some_and(|it| it.contains(expected)), "{text}");
        }
    }
}
