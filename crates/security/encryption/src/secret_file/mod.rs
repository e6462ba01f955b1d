//! Reads and writes files that are provided by the operator, such as keys, certificates,
//! credentials and configuration.

mod read;
mod write;

pub use self::read::{decode, read_bytes, read_text, read_to_string};
pub use self::write::write;
