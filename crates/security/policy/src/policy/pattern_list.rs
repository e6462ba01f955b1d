use crate::error::Malformed;
use crate::json::ObjectFields;

/// The patterns of an `Action` or `Resource` element, or of its negated form, `NotAction` or
/// `NotResource`.
#[derive(Clone, Debug)]
pub(super) struct PatternList<T> {
    pub(super) is_negated: bool,
    pub(super) patterns: Vec<T>,
}

impl<T> PatternList<T> {
    pub(super) fn matches_with(&self, matches: impl Fn(&T) -> bool) -> bool {
        self.patterns.iter().any(matches) != self.is_negated
    }
}

impl<'a> PatternList<&'a str> {
    /// Parses an element or its negated form. Fails if the statement contains both.
    pub(super) fn parse(
        fields: ObjectFields<'a>,
        plain: &str,
        negated: &str,
    ) -> Result<Option<PatternList<&'a str>>, Malformed> {
        let (json, is_negated) = match (fields.get(plain), fields.get(negated)) {
            (Some(_), Some(_)) => {
                return Err(Malformed::Syntax(format!(
                    "both {plain} and {negated} are set"
                )));
            }
            (Some(json), None) => (json, false),
            (None, Some(json)) => (json, true),
            (None, None) => return Ok(None),
        };
        Ok(Some(PatternList {
            is_negated,
            patterns: json.texts()?,
        }))
    }

    pub(super) fn parse_each<T>(
        &self,
        parse: impl Fn(&str) -> Result<T, Malformed>,
    ) -> Result<PatternList<T>, Malformed> {
        let patterns = self.patterns.iter().map(|text| parse(text));
        Ok(PatternList {
            is_negated: self.is_negated,
            patterns: patterns.collect::<Result<_, _>>()?,
        })
    }
}
