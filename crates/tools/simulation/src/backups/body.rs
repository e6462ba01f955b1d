//! Message bodies. They are short, because a restore writes a whole table as one log entry.

use bytes::Bytes;

use crate::history::Tag;

/// Builds a body that names the tag twice, so that a corrupt body is not taken for another one.
pub(super) fn for_tag(tag: Tag) -> Bytes {
    format!("{0} is message {0}", tag.0).into()
}

/// Extracts the tag from a body. Returns `None` if the body is corrupt.
pub(super) fn tag(body: &Bytes) -> Option<Tag> {
    let text = std::str::from_utf8(body).ok()?;
    let tag = Tag(text.split(' ').next()?.parse().ok()?);
    (for_tag(tag) == *body).then_some(tag)
}
