use std::fmt;

use crate::StoreError;

type Replace = Box<dyn FnOnce() -> Result<(), StoreError> + Send>;

/// Rows that are ready to take the place of all others in a range of a store. Nobody sees them before
/// [`replace`](Self::replace); if that is never called, nothing of them stays.
pub struct Replacement(Replace);

impl Replacement {
    /// `replace` owns what was prepared.
    pub fn new(replace: impl FnOnce() -> Result<(), StoreError> + Send + 'static) -> Replacement {
        Replacement(Box::new(replace))
    }

    /// The last step of [`Store::replace_range`](crate::Store::replace_range).
    pub fn replace(self) -> Result<(), StoreError> {
        (self.0)()
    }
}

impl fmt::Debug for Replacement {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Replacement").finish_non_exhaustive()
    }
}
