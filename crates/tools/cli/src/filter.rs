//! The conditions that select the messages of a queue.

use clap::{Args, ValueEnum};
use squorum_client::RequestError;
use squorum_client::transport::percent_encode;

use crate::input::parse_pair;

#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub(crate) enum StateFilter {
    Visible,
    InFlight,
    Delayed,
    All,
}

impl StateFilter {
    pub(crate) fn name(self) -> &'static str {
        match self {
            StateFilter::Visible => "visible",
            StateFilter::InFlight => "in-flight",
            StateFilter::Delayed => "delayed",
            StateFilter::All => "all",
        }
    }
}

#[derive(Debug, Default, Args)]
pub(crate) struct ContentFilter {
    /// Select only messages whose body contains exactly this text
    #[arg(long, value_name = "TEXT")]
    pub(crate) body: Option<String>,

    /// Like --body, but ignore case, JSON escapes and the envelope of an SNS notification
    #[arg(long, value_name = "TEXT")]
    pub(crate) search: Option<String>,

    /// Select only messages that have this message attribute or system attribute (can be repeated)
    #[arg(long = "attribute", value_name = "NAME=VALUE", value_parser = parse_pair)]
    pub(crate) attributes: Vec<(String, String)>,

    /// Select only dead letters that have this cause, as listed by `squorum queue causes`
    #[arg(long, value_name = "ID", value_parser = parse_cause)]
    pub(crate) cause: Option<String>,
}

/// Parses the ID of a cause. An empty one usually comes from an unset shell variable.
pub(crate) fn parse_cause(text: &str) -> Result<String, &'static str> {
    match text.is_empty() {
        true => Err("must be an ID from `squorum queue causes`"),
        false => Ok(text.to_owned()),
    }
}

impl ContentFilter {
    /// Rejects an empty value, which usually comes from an unset shell variable. Every body
    /// contains the empty text, so a command would otherwise change all messages.
    pub(crate) fn reject_empty_values(&self) -> Result<(), RequestError> {
        let attribute = self.attributes.iter().find(|(_, value)| value.is_empty());
        let flag = match (self.body.as_deref(), attribute) {
            (Some(""), _) => "--body".to_owned(),
            _ if self.search.as_deref() == Some("") => "--search".to_owned(),
            (_, Some((name, _))) => format!("--attribute {name:?}"),
            _ => return Ok(()),
        };
        Err(RequestError::Other(format!(
            "the value of {flag} is empty; give a value, or remove the flag"
        )))
    }

    /// Returns the query parameters for the conditions, each preceded by `&`.
    pub(crate) fn query(&self) -> String {
        let body = self.body.iter().map(|text| ("body".to_owned(), text));
        let search = self.search.iter().map(|text| ("search".to_owned(), text));
        let attributes = self.attributes.iter();
        let attributes = attributes.map(|(name, value)| (format!("attribute.{name}"), value));
        let cause = self.cause.iter().map(|id| ("cause".to_owned(), id));
        let all = body.chain(search).chain(attributes).chain(cause);
        all.map(|(name, value)| format!("&{}={}", percent_encode(&name), percent_encode(value)))
            .collect()
    }

    /// Returns a phrase for each condition.
    pub(crate) fn describe(&self) -> Vec<String> {
        let body = self
            .body
            .iter()
            .map(|text| format!("body contains {text:?}"));
        let search = self
            .search
            .iter()
            .map(|text| format!("a search finds {text:?}"));
        let attributes = self.attributes.iter();
        let attributes = attributes.map(|(name, value)| format!("{name:?} is {value:?}"));
        let cause = self.cause.iter().map(|id| format!("the cause is {id:?}"));
        body.chain(search).chain(attributes).chain(cause).collect()
    }
}
