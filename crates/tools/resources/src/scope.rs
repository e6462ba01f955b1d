//! Translates between portable definitions and the ARNs of one account and region.

use serde::Serialize;
use serde_json::Value;
use squorum_types::{AccountId, Region};

use crate::model::{Document, Kind, Settings, Type};

pub(crate) const ACCOUNT: &str = "${account}";
pub(crate) const REGION: &str = "${region}";

/// An account and a region. They are plain strings, because emulators use names such as `elasticmq`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Scope {
    #[serde(skip)]
    partition: String,
    pub region: String,
    pub account: String,
}

impl Scope {
    pub fn new(account: &AccountId, region: &Region) -> Scope {
        Scope {
            partition: region.partition().to_owned(),
            region: region.to_string(),
            account: account.to_string(),
        }
    }

    /// Returns a scope that leaves the placeholders in place, for an endpoint that has no ARN yet.
    pub(crate) fn unknown() -> Scope {
        Scope {
            partition: "aws".to_owned(),
            region: REGION.to_owned(),
            account: ACCOUNT.to_owned(),
        }
    }

    pub(crate) fn of_arn(arn: &str) -> Option<Scope> {
        let [partition, _, region, account, _] = split(arn)?.map(str::to_owned);
        Some(Scope {
            partition,
            region,
            account,
        })
    }

    pub(crate) fn arn(&self, service: &str, resource: &str) -> String {
        let region = if service == "iam" { "" } else { &self.region };
        format!(
            "arn:{}:{service}:{region}:{}:{resource}",
            self.partition, self.account
        )
    }

    /// Returns the name in an ARN, if the resource belongs to this scope.
    pub(crate) fn name_of<'a>(&self, service: &str, arn: &'a str) -> Option<&'a str> {
        arn.strip_prefix(&self.arn(service, ""))
    }

    /// Replaces the names of resources and the placeholders with the ARNs and IDs of this scope.
    pub(crate) fn resolve(&self, kind: Kind, settings: &Settings) -> Settings {
        rewrite(kind, settings, |value, text| match prefix(value) {
            Some((service, prefix)) if !text.is_empty() && !text.starts_with("arn:") => {
                self.arn(service, &format!("{prefix}{text}"))
            }
            _ => self.fill(text),
        })
    }

    /// Does the opposite of [`resolve`](Self::resolve). ARNs of other accounts are kept.
    pub(crate) fn generalize(&self, kind: Kind, settings: &Settings) -> Settings {
        rewrite(kind, settings, |value, text| {
            let name = prefix(value)
                .and_then(|(service, prefix)| text.strip_prefix(&self.arn(service, prefix)));
            name.map_or_else(|| self.with_placeholders(text), str::to_owned)
        })
    }

    fn fill(&self, text: &str) -> String {
        let text = match text
            .strip_prefix("arn:aws:")
            .filter(|rest| rest.contains(ACCOUNT))
        {
            Some(rest) => format!("arn:{}:{rest}", self.partition),
            None => text.to_owned(),
        };
        text.replace(ACCOUNT, &self.account)
            .replace(REGION, &self.region)
    }

    fn with_placeholders(&self, text: &str) -> String {
        match split(text) {
            Some([_, service, region, account, resource]) if account == self.account => {
                let region = if region == self.region {
                    REGION
                } else {
                    region
                };
                format!("arn:aws:{service}:{region}:{ACCOUNT}:{resource}")
            }
            _ if text == self.account => ACCOUNT.to_owned(),
            _ => text.to_owned(),
        }
    }
}

/// Splits an ARN into its partition, service, region, account and resource.
pub(crate) fn split(arn: &str) -> Option<[&str; 5]> {
    Vec::from_iter(arn.strip_prefix("arn:")?.splitn(5, ':'))
        .try_into()
        .ok()
}

/// Returns `true` if settings of this type can name an account. Filters, tags and the IDs of KMS keys
/// mean the same everywhere, so they are never rewritten.
pub(crate) fn is_scoped(value: &Type) -> bool {
    matches!(
        value,
        Type::Queue
            | Type::Queues
            | Type::Function
            | Type::Topic
            | Type::Role
            | Type::RoleName
            | Type::Document(
                Document::AccessPolicy | Document::DataProtectionPolicy | Document::TrustPolicy
            )
    )
}

/// Returns the service, and the text that precedes a name in the resource part of its ARN.
fn prefix(value: &Type) -> Option<(&'static str, &'static str)> {
    match value {
        Type::Queue | Type::Queues => Some(("sqs", "")),
        Type::Topic => Some(("sns", "")),
        Type::RoleName => Some(("iam", "role/")),
        Type::Function => Some(("lambda", "function:")),
        _ => None,
    }
}

fn rewrite(kind: Kind, settings: &Settings, change: impl Fn(&Type, &str) -> String) -> Settings {
    let mut rewritten = settings.clone();
    for (field, value) in settings
        .fields(kind)
        .filter(|(field, _)| is_scoped(&field.value))
    {
        rewritten.set(
            field.key,
            map_strings(value, &|text| change(&field.value, text)),
        );
    }
    rewritten
}

/// The depth of the recursion is bounded by the nesting limits of the parsers.
fn map_strings(value: &Value, change: &dyn Fn(&str) -> String) -> Value {
    match value {
        Value::String(text) => change(text).into(),
        Value::Array(elements) => elements.iter().map(|it| map_strings(it, change)).collect(),
        Value::Object(members) => members
            .iter()
            .map(|(key, it)| (key.clone(), map_strings(it, change)))
            .collect(),
        other => other.clone(),
    }
}

#[cfg(test)]
mod tests {
    #![allow(clippy::unwrap_used)]

    use serde_json::json;

    use super::*;

    #[test]
    fn only_the_arns_of_the_source_account_move_to_the_target() {
        let source = Scope::of_arn("arn:aws:sqs:eu-west-1:111111111111:a").unwrap();
        let target = Scope::of_arn("arn:aws-cn:sqs:cn-north-1:222222222222:a").unwrap();
        let foreign = "arn:aws:sns:eu-west-1:333333333333:t";
        let mut settings = Settings::default();
        settings.set(
            "dead-letter-queue",
            "arn:aws:sqs:eu-west-1:111111111111:dead",
        );
        settings.set(
            "policy",
            json!(["111111111111", "arn:aws:iam::111111111111:root", foreign]),
        );
        settings.set("tags", json!({"owner": "111111111111"}));
        let portable = source.generalize(Kind::Queue, &settings);
        assert_eq!(portable.text("dead-letter-queue"), "dead");
        let moved = target.resolve(Kind::Queue, &portable);
        assert_eq!(
            moved.text("dead-letter-queue"),
            "arn:aws-cn:sqs:cn-north-1:222222222222:dead"
        );
        assert_eq!(
            *moved.get("policy"),
            json!(["222222222222", "arn:aws-cn:iam::222222222222:root", foreign])
        );
        assert_eq!(moved.get("tags"), settings.get("tags"));
    }
}
