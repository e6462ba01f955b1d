//! Parses the name, URL or ARN of a queue, topic or schedule.

use std::fmt;

use squorum_types::limits::QUEUE_NAME_BYTES_MAX;
use squorum_types::{AccountId, QueueName, Region};
use thiserror::Error;

use crate::Address;
use crate::credentials::origin_of;

const TOPIC_NAME_BYTES_MAX: usize = 256;
const SCHEDULE_NAME_BYTES_MAX: usize = 64;

/// The role of a schedule for which the user names none. It need not exist while authentication is
/// disabled.
pub const DEFAULT_SCHEDULE_ROLE: &str = "scheduler";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Queue,
    Topic,
    /// The name of a schedule may be preceded by its group and a slash.
    Schedule,
}

impl Kind {
    /// Returns the name of the AWS service, as it appears in ARNs and signatures.
    pub fn service(self) -> &'static str {
        match self {
            Kind::Queue => "sqs",
            Kind::Topic => "sns",
            Kind::Schedule => "scheduler",
        }
    }

    fn name_bytes_max(self) -> usize {
        match self {
            Kind::Queue => QUEUE_NAME_BYTES_MAX,
            Kind::Topic => TOPIC_NAME_BYTES_MAX,
            Kind::Schedule => SCHEDULE_NAME_BYTES_MAX,
        }
    }

    fn forms(self) -> &'static str {
        match self {
            Kind::Queue => "a name, ACCOUNT/REGION/NAME, a queue URL or a queue ARN",
            Kind::Topic => "a name, ACCOUNT/REGION/NAME or a topic ARN",
            Kind::Schedule => "a name, GROUP/NAME, ACCOUNT/REGION/GROUP/NAME or a schedule ARN",
        }
    }
}

impl fmt::Display for Kind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Kind::Queue => "queue",
            Kind::Topic => "topic",
            Kind::Schedule => "schedule",
        })
    }
}

/// A resource as the user wrote it. A part that the text does not specify is `None`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Reference {
    pub account: Option<AccountId>,
    pub region: Option<Region>,
    pub name: String,
    /// The scheme, host and port of a queue URL.
    pub origin: Option<Address>,
}

#[derive(Debug, PartialEq, Eq, Error)]
pub enum ReferenceError {
    #[error("{1:?} does not identify a {0}; expected {forms}", forms = .0.forms())]
    Form(Kind, String),
    #[error(
        "{1:?} is not a valid {0} name; a name has 1 to {max} letters, digits, hyphens and \
         underscores, and can end in .fifo",
        max = .0.name_bytes_max()
    )]
    Name(Kind, String),
}

impl Reference {
    /// Parses `NAME`, `ACCOUNT/NAME`, `ACCOUNT/REGION/NAME`, an ARN or the URL of a queue.
    pub fn parse(kind: Kind, text: &str) -> Result<Reference, ReferenceError> {
        let reference = Reference::parse_pattern(kind, text)?;
        let name = reference.name.as_str();
        let stem = name.strip_suffix(QueueName::FIFO_SUFFIX).unwrap_or(name);
        // `squorum scrub status` can list the internal queue of a subscription.
        let internal = stem.strip_prefix(QueueName::INTERNAL_PREFIX);
        let stem = internal.filter(|_| kind == Kind::Queue).unwrap_or(stem);
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
        if stem.is_empty() || name.len() > kind.name_bytes_max() || !stem.bytes().all(is_allowed) {
            return Err(ReferenceError::Name(kind, reference.name));
        }
        Ok(reference)
    }

    /// Like [`parse`](Self::parse), but does not validate the name, which may contain wildcards.
    /// The caller must use this function for a schedule, whose name has other rules.
    pub fn parse_pattern(kind: Kind, text: &str) -> Result<Reference, ReferenceError> {
        let parsed = match text.split_once("://") {
            Some(("http" | "https", rest)) if kind == Kind::Queue => {
                let parts = from_url(rest).zip(origin_of(text));
                parts.map(|(parts, origin)| Reference {
                    origin: Some(origin),
                    ..parts
                })
            }
            Some(_) => None,
            None if kind == Kind::Schedule => from_schedule(text),
            None if text.starts_with("arn:") => from_arn(kind, text),
            None => from_path(&Vec::from_iter(text.split('/'))),
        };
        parsed.ok_or_else(|| ReferenceError::Form(kind, text.to_owned()))
    }
}

fn from_parts(account: Option<&str>, region: Option<&str>, name: &str) -> Option<Reference> {
    Some(Reference {
        account: account.map_or(Some(None), |it| AccountId::parse(it).map(Some))?,
        region: region.map_or(Some(None), |it| Region::parse(it).map(Some))?,
        name: name.to_owned(),
        origin: None,
    })
}

fn from_path(segments: &[&str]) -> Option<Reference> {
    match *segments {
        [name] => from_parts(None, None, name),
        [account, name] => from_parts(Some(account), None, name),
        [account, region, name] => from_parts(Some(account), Some(region), name),
        _ => None,
    }
}

fn from_schedule(text: &str) -> Option<Reference> {
    if let ["arn", _, "scheduler", region, account, path] = *Vec::from_iter(text.split(':')) {
        return from_parts(Some(account), Some(region), path.strip_prefix("schedule/")?);
    }
    match *Vec::from_iter(text.splitn(3, '/')) {
        _ if text.starts_with("arn:") => None,
        [account, region, name] => from_parts(Some(account), Some(region), name),
        _ => from_parts(None, None, text),
    }
}

fn from_arn(kind: Kind, text: &str) -> Option<Reference> {
    match *Vec::from_iter(text.split(':')) {
        [_, _, service, region, account, name] if service == kind.service() => {
            from_parts(Some(account), Some(region), name)
        }
        _ => None,
    }
}

/// Parses a queue URL without its scheme.
fn from_url(text: &str) -> Option<Reference> {
    let (host, path) = text.trim_end_matches('/').split_once('/')?;
    let region = match *Vec::from_iter(host.split('.')) {
        ["sqs", region, _, ..] | [region, "queue", _, ..] => Some(region),
        _ => None,
    };
    // A host such as sqs.example.com names no region.
    let region = region.filter(|it| it.contains('-') && it.ends_with(|c: char| c.is_ascii_digit()));
    match *Vec::from_iter(path.split('/')) {
        // ElasticMQ and LocalStack use these two forms.
        ["queue", name] => from_parts(None, region, name),
        ["queue", region, account, name] => from_parts(Some(account), Some(region), name),
        [.., account, name] => from_parts(Some(account), region, name),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn parse(kind: Kind, text: &str) -> Result<String, ReferenceError> {
        let it = Reference::parse(kind, text)?;
        let account = it.account.as_ref().map_or("-", AccountId::as_str);
        let region = it.region.as_ref().map_or("-", Region::as_str);
        Ok(format!("{account} {region} {}", it.name))
    }

    #[test]
    fn every_form_of_a_queue_is_accepted() {
        let (complete, without_region) = ("111122223333 eu-west-1 a", "111122223333 - a");
        for (text, expected) in [
            ("a.fifo", "- - a.fifo"),
            ("111122223333/a", without_region),
            ("111122223333/eu-west-1/a", complete),
            ("arn:aws:sqs:eu-west-1:111122223333:a", complete),
            ("http://[::1]:9324/111122223333/a/", without_region),
            ("https://sqs.example.com/q/111122223333/a", without_region),
            ("https://sqs.eu-west-1.example.com/111122223333/a", complete),
            ("https://eu-west-1.queue.example/111122223333/a", complete),
            ("http://localhost/queue/eu-west-1/111122223333/a", complete),
            ("http://localhost:9324/queue/a", "- - a"),
        ] {
            assert_eq!(parse(Kind::Queue, text).as_deref(), Ok(expected), "{text}");
        }
    }

    #[test]
    fn text_that_could_name_something_else_is_rejected() {
        for text in [
            "",
            ".fifo",
            "a b",
            "eu-west-1/a",
            "111122223333/EU/a",
            "http://localhost:9324",
            "http://localhost:9324/111122223333",
            "http://localhost:9324/111122223333/a?b",
            "arn:aws:sns:eu-west-1:111122223333:a",
            &"a".repeat(81),
        ] {
            assert!(parse(Kind::Queue, text).is_err(), "{text}");
        }
        let topic = "arn:aws:sns:eu-west-1:111122223333:a";
        assert!(parse(Kind::Topic, topic).is_ok());
        assert!(parse(Kind::Topic, &"a".repeat(256)).is_ok());
        assert!(parse(Kind::Topic, &format!("{topic}:subscription")).is_err());
    }
}
