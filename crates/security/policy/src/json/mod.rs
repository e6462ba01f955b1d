//! Documents as they were written.

mod members;
mod reader;

use std::collections::BTreeSet;

use serde::de::DeserializeSeed;

pub(crate) use self::members::ObjectFields;
use self::reader::Depth;
use crate::error::Malformed;

/// As long as IAM takes a document, blanks included.
const TEXT_BYTES_MAX: usize = 131_072;
/// No element of a policy stands deeper than seven.
const DEPTH_MAX: usize = 16;

/// With every member, also where one is there twice.
#[derive(Debug)]
pub(crate) enum Json {
    Null,
    /// A number, `true` or `false`.
    Bare(Box<str>),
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
            true => Malformed::Syntax,
            false => Malformed::Json,
        })?;
        reader.end().map_err(|_| Malformed::Json)?;
        Ok(json)
    }

    /// Those of an object. Two names that differ in upper and lower case only count as one that is there twice:
    /// nobody can say which one was meant.
    pub(crate) fn members(&self) -> Result<ObjectFields<'_>, Malformed> {
        let Json::Object(members) = self else {
            return Err(Malformed::Syntax);
        };
        let names = members.iter().map(|(name, _)| name.to_lowercase());
        match names.collect::<BTreeSet<_>>().len() == members.len() {
            true => Ok(ObjectFields(members)),
            false => Err(Malformed::Syntax),
        }
    }

    pub(crate) fn text(&self) -> Result<&str, Malformed> {
        match self {
            Json::Text(text) => Ok(text),
            _ => Err(Malformed::Syntax),
        }
    }

    /// A value that stands alone counts as a list of one.
    pub(crate) fn one_or_more(&self) -> &[Json] {
        match self {
            Json::List(values) => values,
            value => std::slice::from_ref(value),
        }
    }

    pub(crate) fn texts(&self) -> Result<Vec<&str>, Malformed> {
        self.one_or_more().iter().map(Json::text).collect()
    }

    /// Texts, numbers and truth values, all as texts.
    pub(crate) fn scalars(&self) -> Result<Vec<&str>, Malformed> {
        let values = self.one_or_more().iter();
        let values = values.map(|value| match value {
            Json::Text(text) | Json::Bare(text) => Ok(&**text),
            _ => Err(Malformed::Syntax),
        });
        values.collect()
    }
}
