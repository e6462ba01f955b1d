use std::fmt;
use std::str::FromStr;

/// Identifies one run of a node's process. Peers use incarnations to distinguish a node from a copy
/// of its data directory.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Incarnation {
    /// The boot counter, which is higher than that of every earlier run from the same data
    /// directory.
    pub boot_count: u64,
    /// A random value that is unique to this run.
    pub nonce: u64,
}

/// Formats the incarnation with a fixed length, so that the file that stores it can be overwritten
/// even when the disk is full.
impl fmt::Display for Incarnation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x};{:016x}", self.boot_count, self.nonce)
    }
}

impl FromStr for Incarnation {
    type Err = ();

    /// Parses an incarnation. Trailing fields are ignored so that later versions can add fields.
    fn from_str(text: &str) -> Result<Incarnation, ()> {
        let mut fields = text.split(';');
        let mut field = || u64::from_str_radix(fields.next().ok_or(())?, 16).map_err(drop);
        Ok(Incarnation {
            boot_count: field()?,
            nonce: field()?,
        })
    }
}
