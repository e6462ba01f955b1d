//! Field types for the generated request and response structures.
//!
//! The string type borrows from the request body to avoid copying. The integer type accepts both
//! numbers and numeric strings. Lists and maps store a limited number of elements, no matter how
//! many the request contains. If a value has the wrong type, the error message uses AWS's wording,
//! because clients show these messages to users.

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

/// Maximum number of elements to store for each list or map in a request. Any further elements are
/// counted and then discarded.
///
/// This value is higher than any limit in the protocol, so valid requests are not affected. When
/// collections are nested, the total number of elements is the product of the limits at each level,
/// so the lists involved use a lower capacity.
const ELEMENTS_MAX: usize = 128;

const LIST_UNEXPECTED: &str = "Start of list found where not expected";
const MAP_UNEXPECTED: &str = "Start of structure or map found where not expected.";
