use std::fmt;
use std::str::FromStr;

/// One start of a node's process. The data directory counts them, so that a copy of it can be told from
/// the node itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Incarnation {
    /// Higher than that of every start before it from the same data directory.
    pub count: u64,
    /// Random: no other start has it.
    pub number: u64,
}

/// The text always has the same length, so that a file that holds one start can take another
/// without more room.
impl fmt::Display for Incarnation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{:016x};{:016x}", self.count, self.number)
    }
}

impl FromStr for Incarnation {
    type Err = ();

    /// Text after the known fields is ignored: later versions may add some.
    fn from_str(text: &str) -> Result<Incarnation, ()> {
        let mut fields = text.split(';');
        let mut field = || u64::from_str_radix(fields.next().ok_or(())?, 16).map_err(drop);
        Ok(Incarnation {
            count: field()?,
            number: field()?,
        })
    }
}
