//! Validation and compaction of policy documents.

use squorum_policy::{Policy, PolicyKind};

use super::error::IamError;

/// Validates a policy document and returns the form to store. Whitespace between tokens is removed,
/// because it does not count toward AWS's size limits.
pub(crate) fn checked(document: &str, kind: PolicyKind) -> Result<String, IamError> {
    Policy::parse(document, kind)?;
    Ok(without_blanks(document))
}

/// Like [`validate`], but also fails if the compacted document is longer than `limit` characters.
pub(crate) fn checked_of_size(
    document: &str,
    kind: PolicyKind,
    quota: &'static str,
    most: usize,
) -> Result<String, IamError> {
    let document = checked(document, kind)?;
    match size(&document) > most {
        true => Err(IamError::Quota { quota, most }),
        false => Ok(document),
    }
}

pub(crate) fn size(document: &str) -> usize {
    document.chars().count()
}

/// Removes all whitespace outside string literals from a JSON document.
fn without_blanks(json: &str) -> String {
    let (mut is_text, mut is_escaped) = (false, false);
    let is_kept = |character: &char| {
        let is_kept = is_text || !character.is_ascii_whitespace();
        match character {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = is_text,
            '"' => is_text = !is_text,
            _ => {}
        }
        is_kept
    };
    json.chars().filter(is_kept).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn blanks_in_texts_are_kept() {
        let document = "{ \"Sid\" :\t\"a \\\" b\\\\\" ,\r\n \"x\" : [ 1 ] }";
        assert_eq!(without_blanks(document), r#"{"Sid":"a \" b\\","x":[1]}"#);
    }
}
