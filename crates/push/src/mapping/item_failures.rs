//! Reads the partial batch response of a function.

use std::collections::BTreeMap;
use std::fmt::Display;

use squorum_topics::json::{Document, Value};
use thiserror::Error;

const FAILURES: &str = "batchItemFailures";

/// Determines which responses are read as partial batch responses. Any other response is a success.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Reading {
    Never,
    /// Only those that mention `batchItemFailures`, so that a function may also return plain text.
    IfMentioned,
    /// All of them, as with Lambda's `ReportBatchItemFailures`.
    Always,
}

impl Reading {
    pub fn applies_to(self, response: &[u8]) -> bool {
        match self {
            Reading::IfMentioned => String::from_utf8_lossy(response).contains(FAILURES),
            reading => reading == Reading::Always,
        }
    }
}

/// A mistake in the response, which fails the whole batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error)]
pub enum InvalidResponse {
    #[error("the function's response is not valid JSON")]
    NotJson,
    #[error("batchItemFailures in the function's response is not a list")]
    NotAList,
    #[error("an itemIdentifier in the function's response is missing or is not in the batch")]
    UnknownItem,
}

/// Returns, for each of the messages with the given IDs, whether the response reports it as failed.
pub fn read(
    response: &[u8],
    ids: impl IntoIterator<Item = impl Display>,
) -> Result<Vec<bool>, InvalidResponse> {
    let ids = Vec::from_iter(ids);
    if response.trim_ascii().is_empty() {
        return Ok(vec![false; ids.len()]);
    }
    let document = str::from_utf8(response).ok().and_then(Document::parse);
    let document = document.ok_or(InvalidResponse::NotJson)?;
    let failures = document.root().get(FAILURES);
    let items = match failures.map(|failures| failures.value()) {
        None | Some(Value::Null) => return Ok(vec![false; ids.len()]),
        Some(Value::Array(items)) => items,
        Some(_) => return Err(InvalidResponse::NotAList),
    };
    let mut has_failed = BTreeMap::from_iter(ids.iter().map(|id| (id.to_string(), false)));
    for item in items {
        let Some(Value::String(id)) = item.get("itemIdentifier").map(|id| id.value()) else {
            return Err(InvalidResponse::UnknownItem);
        };
        *has_failed
            .get_mut(&*id)
            .ok_or(InvalidResponse::UnknownItem)? = true;
    }
    Ok(ids.iter().map(|id| has_failed[&id.to_string()]).collect())
}

/// Describes the result of [`read`] as the error of a call, unless every message succeeded.
pub(super) fn describe(has_failed: &[bool]) -> Option<String> {
    let (failed, all) = (
        has_failed.iter().filter(|it| **it).count(),
        has_failed.len(),
    );
    (failed > 0).then(|| format!("the function reported {failed} of {all} batch items as failed"))
}

/// Returns `true` if a response lists at least one failed message.
pub(super) fn has_any(response: &[u8]) -> bool {
    let text = str::from_utf8(response)
        .ok()
        .filter(|it| it.contains(FAILURES));
    text.and_then(Document::parse).is_some_and(|document| {
        match document.root().get(FAILURES).map(|it| it.value()) {
            Some(Value::Array(mut items)) => items.next().is_some(),
            _ => false,
        }
    })
}

#[cfg(test)]
mod tests {
    use squorum_types::MessageId;

    use super::*;

    const IDS: [MessageId; 2] = [MessageId([1; 16]), MessageId([2; 16])];

    #[test]
    fn a_response_without_failures_means_that_every_message_succeeded() {
        for response in [
            "",
            " \r\n",
            "{}",
            "null",
            r#""ok""#,
            r#"{"batchItemFailures":[]}"#,
            r#"{"batchItemFailures":null}"#,
            r#"{"BatchItemFailures":[{"itemIdentifier":"x"}]}"#,
        ] {
            assert_eq!(
                read(response.as_bytes(), IDS),
                Ok(vec![false; 2]),
                "{response}"
            );
        }
    }

    #[test]
    fn plain_text_is_read_only_if_it_mentions_the_list() {
        assert!(Reading::Always.applies_to(b"OK"));
        assert!(!Reading::IfMentioned.applies_to(b"OK \xff"));
        assert!(Reading::IfMentioned.applies_to(b"{'batchItemFailures': ["));
        assert!(!Reading::Never.applies_to(br#"{"batchItemFailures":[]}"#));
    }

    #[test]
    fn only_the_named_messages_fail() {
        let item = format!(r#"{{"itemIdentifier":"{}"}}"#, IDS[1]);
        let response = format!(r#"{{"batchItemFailures":[{item},{item}]}}"#);
        assert_eq!(read(response.as_bytes(), IDS), Ok(vec![false, true]));
    }

    #[test]
    fn a_malformed_response_fails_the_whole_batch() {
        assert_eq!(read(b"OK", IDS), Err(InvalidResponse::NotJson));
        for failures in [
            "{}",
            r#"["x"]"#,
            r#"[{"foo":"x"}]"#,
            r#"[{"itemIdentifier":""}]"#,
            r#"[{"itemIdentifier":null}]"#,
            r#"[{"itemIdentifier":"x"}]"#,
        ] {
            let response = format!(r#"{{"batchItemFailures":{failures}}}"#);
            assert!(read(response.as_bytes(), IDS).is_err(), "{failures}");
        }
    }
}
