//! A JSON representation of policy documents that preserves duplicate fields.

mod fields;
mod reader;

use std::collections::BTreeSet;

use serde::de::DeserializeSeed;

pub(crate) use self::fields::ObjectFields;
use self::reader::Depth;
use crate::error::Malformed;

/// Maximum size of a policy document, including whitespace. This matches the limit in IAM.
const TEXT_BYTES_MAX: usize = 131_072;
/// Maximum nesting depth of a document. A valid policy has at most seven levels.
const DEPTH_MAX: usize = 16;

/// A JSON value. Objects keep all of their fields, including duplicates.
#[derive(Debug)]
pub(crate) enum Json {
    Null,
    /// A number or a boolean, stored as text.
    Literal(Box<str>),
    Text(Box<str>),
    List(Box<[Json]>),
    Object(Box<[(String, Json)]>),
}

impl Json {
    pub(crate) fn parse(text: &str) -> Result<Json, Malformed> {
        if text.len() > TEXT_BYTES_MAX {
            return Err(Malformed::TooLong);
        }
        let mut reader = serde_json::Deserializer::from_str(text);
        let json = Depth(DEPTH_MAX).deserialize(&mut reader);
        let json = json.map_err(|error| match error.is_data() {
            true => Malformed::Syntax(error.to_string()),
            false => Malformed::Json(error.to_string()),
        })?;
        reader
            .end()
            .map_err(|error| Malformed::Json(error.to_string()))?;
        Ok(json)
    }

    /// Returns the fields of an object.
    ///
    /// Fails if the value is not an object or has duplicate fields. Names that differ only in case
    /// are treated as duplicates, because the author's intent would be ambiguous.
    pub(crate) fn fields(&self) -> Result<ObjectFields<'_>, Malformed> {
        let Json::Object(fields) = self else {
            return Err(self.unexpected("an object"));
        };
        let mut names = BTreeSet::new();
        match fields.iter().find(|it| !names.insert(it.0.to_lowercase())) {
            None => Ok(ObjectFields(fields)),
            Some((name, _)) => Err(Malformed::Syntax(format!("{name:?} appears twice"))),
        }
    }

    fn unexpected(&self, expected: &str) -> Malformed {
        let found = match self {
            Json::Null => "null",
            Json::Literal(text) => text,
            Json::Text(text) => &format!("{text:?}"),
            Json::List(_) => "a list",
            Json::Object(_) => "an object",
        };
        Malformed::Syntax(format!("expected {expected}, but found {found}"))
    }

    pub(crate) fn text(&self) -> Result<&str, Malformed> {
        match self {
            Json::Text(text) => Ok(text),
            _ => Err(self.unexpected("a string")),
        }
    }

    /// Returns the elements of a list. Any other value is treated as a list of one element.
    pub(crate) fn one_or_more(&self) -> &[Json] {
        match self {
            Json::List(values) => values,
            value => std::slice::from_ref(value),
        }
    }

    pub(crate) fn texts(&self) -> Result<Vec<&str>, Malformed> {
        self.one_or_more().iter().map(Json::text).collect()
    }

    /// Returns a scalar value, or each value in a list, as a string. Strings, numbers and booleans
    /// are accepted.
    pub(crate) fn scalars(&self) -> Result<Vec<&str>, Malformed> {
        let values = self.one_or_more().iter();
        let values = values.map(|value| match value {
            Json::Text(text) | Json::Literal(text) => Ok(&**text),
            _ => Err(value.unexpected("a string, a number or a Boolean")),
        });
        values.collect()
    }
}
