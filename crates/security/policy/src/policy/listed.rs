use crate::error::Malformed;
use crate::json::ObjectFields;

/// The patterns of an `Action` or `Resource` element, or of its negated form, `NotAction` or
/// `NotResource`.
#[derive(Clone, Debug)]
pub(super) struct Listed<T> {
    pub(super) is_negated: bool,
    pub(super) patterns: Vec<T>,
}

impl<T> Listed<T> {
    pub(super) fn has(&self, fits: impl Fn(&T) -> bool) -> bool {
        self.patterns.iter().any(fits) != self.is_negated
    }
}

impl<'a> Listed<&'a str> {
    /// Parses an element or its negated form. Fails if the statement contains both.
    pub(super) fn parse(
        members: ObjectFields<'a>,
        plain: &str,
        negated: &str,
    ) -> Result<Option<Listed<&'a str>>, Malformed> {
        let (json, is_negated) = match (members.get(plain), members.get(negated)) {
            (Some(_), Some(_)) => return Err(Malformed::Syntax),
            (Some(json), None) => (json, false),
            (None, Some(json)) => (json, true),
            (None, None) => return Ok(None),
        };
        Ok(Some(Listed {
            is_negated,
            patterns: json.texts()?,
        }))
    }

    pub(super) fn parse_each<T>(
        &self,
        parse: impl Fn(&str) -> Result<T, Malformed>,
    ) -> Result<Listed<T>, Malformed> {
        let patterns = self.patterns.iter().map(|text| parse(text));
        Ok(Listed {
            is_negated: self.is_negated,
            patterns: patterns.collect::<Result<_, _>>()?,
        })
    }
}
