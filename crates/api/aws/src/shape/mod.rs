//! Field types for the generated request and response structures.
//!
//! Strings borrow from the request, integers accept every form that clients send, and collections
//! are bounded regardless of the size of the request. Type errors use AWS's wording, because
//! clients display these messages.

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

/// Serializes the placeholder that replaces message content in the audit log.
pub(crate) fn hidden<T, S: serde::Serializer>(_: &T, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.serialize_str(squorum_audit::HIDDEN)
}

/// Maximum number of elements to store for each collection in a request. Any further elements are
/// counted and then discarded.
///
/// This is higher than any limit in the protocol. Where collections are nested, the lists use a
/// lower capacity, because the limits of the levels multiply.
const ELEMENTS_MAX: usize = 128;

const LIST_UNEXPECTED: &str = "Start of list found where not expected";
const MAP_UNEXPECTED: &str = "Start of structure or map found where not expected.";
