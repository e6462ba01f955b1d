//! Validation and compaction of policy documents.

use squorum_policy::{Policy, PolicyKind};

use super::error::IamError;

/// Validates a policy document and returns a compacted copy for storage. Whitespace between tokens
/// is removed, because it does not count toward AWS's size limits.
pub(crate) fn validate(document: &str, kind: PolicyKind) -> Result<String, IamError> {
    Policy::parse(document, kind)?;
    Ok(strip_whitespace(document))
}

/// Like [`validate`], but also fails if the compacted document is longer than `limit` characters.
pub(crate) fn validate_with_limit(
    document: &str,
    kind: PolicyKind,
    quota: &'static str,
    limit: usize,
) -> Result<String, IamError> {
    let document = validate(document, kind)?;
    match size(&document) > limit {
        true => Err(IamError::Quota { quota, limit }),
        false => Ok(document),
    }
}

pub(crate) fn size(document: &str) -> usize {
    document.chars().count()
}

/// Removes all whitespace outside string literals from a JSON document.
fn strip_whitespace(json: &str) -> String {
    let (mut is_string, mut is_escaped) = (false, false);
    let is_kept = |character: &char| {
        let is_kept = is_string || !character.is_ascii_whitespace();
        match character {
            _ if is_escaped => is_escaped = false,
            '\\' => is_escaped = is_string,
            '"' => is_string = !is_string,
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
    fn whitespace_inside_strings_is_preserved() {
        let document = "{ \"Sid\" :\t\"a \\\" b\\\\\" ,\r\n \"x\" : [ 1 ] }";
        assert_eq!(strip_whitespace(document), r#"{"Sid":"a \" b\\","x":[1]}"#);
    }
}
