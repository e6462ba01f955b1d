use super::Json;
use crate::error::Malformed;

/// The fields of a JSON object, which are known to have unique names.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ObjectFields<'a>(pub(super) &'a [(String, Json)]);

impl<'a> ObjectFields<'a> {
    /// Returns the fields unchanged, or an error if any field is not listed in `names`.
    pub(crate) fn only(self, names: &[&str]) -> Result<ObjectFields<'a>, Malformed> {
        match self.iter().find(|(name, _)| !names.contains(name)) {
            None => Ok(self),
            Some((name, _)) => Err(Malformed::Syntax(format!(
                "unknown element {name:?}; the elements are {}",
                names.join(", ")
            ))),
        }
    }

    pub(crate) fn get(self, name: &str) -> Option<&'a Json> {
        let field = self.0.iter().find(|(known, _)| known == name);
        field.map(|(_, value)| value)
    }

    pub(crate) fn iter(self) -> impl Iterator<Item = (&'a str, &'a Json)> {
        self.0.iter().map(|(name, value)| (name.as_str(), value))
    }
}
