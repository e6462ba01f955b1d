//! The building blocks of the generated structures: texts that borrow from the request, numbers as
//! clients send them, and collections that are bounded however long the request's are.
//!
//! What JSON calls wrong here gets AWS's words, because clients show them.

mod blob;
mod element;
mod integer;
mod list;
mod map;
mod text;

pub(crate) use self::blob::Blob;
pub(crate) use self::integer::Integer;
pub(crate) use self::list::List;
pub(crate) use self::map::Map;
pub(crate) use self::text::Text;

/// Serializes the placeholder that the audit log shows instead of message content.
pub(crate) fn hidden<T, S: serde::Serializer>(_: &T, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(squorum_audit::HIDDEN)
}

/// Elements of one collection that are kept; the rest is only counted. Above every limit of the
/// protocol. Lists that contain other collections, or are nested in them, keep fewer, because the
/// limits multiply.
const ELEMENTS_MAX: usize = 128;

const LIST_UNEXPECTED: &str = "Start of list found where not expected";
const MAP_UNEXPECTED: &str = "Start of structure or map found where not expected.";
