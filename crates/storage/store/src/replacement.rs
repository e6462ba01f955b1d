use std::fmt;

use crate::StoreError;

type Replace = Box<dyn FnOnce() -> Result<(), StoreError> + Send>;

/// A prepared replacement for all rows in a key range.
///
/// The new rows are not visible until [`replace`](Self::replace) is called. Dropping the value
/// instead discards them.
pub struct Replacement(Replace);

impl Replacement {
    /// Creates a replacement from a closure that owns the prepared data and installs it when
    /// called.
    pub fn new(replace: impl FnOnce() -> Result<(), StoreError> + Send + 'static) -> Replacement {
        Replacement(Box::new(replace))
    }

    /// Installs the prepared rows, completing
    /// [`Store::replace_range`](crate::Store::replace_range).
    pub fn replace(self) -> Result<(), StoreError> {
        (self.0)()
    }
}

impl fmt::Debug for Replacement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Replacement").finish_non_exhaustive()
    }
}
